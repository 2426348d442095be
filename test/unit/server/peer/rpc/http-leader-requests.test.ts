/** Tests the requests to a leader against the handlers in `peer/serve`, over TCP. */
import assert from 'node:assert/strict';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { latin1 } from '../../../../../src/base/bytes.ts';
import { LeaseError } from '../../../../../src/lease/index.ts';
import { MembershipError } from '../../../../../src/member/cluster/membership-error.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import { HttpLeaderRequests } from '../../../../../src/server/peer/rpc/http-leader-requests.ts';
import type { PeerServices } from '../../../../../src/server/peer/serve/peer-services.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';
import { NO_SERVICES, TestMember } from '../../../../support/peer/test-member.ts';
import { until } from '../../../../support/until.ts';

const LEARNER = { id: 5n, peerURLs: ['http://b:1'], isLearner: false, name: 'b', clientURLs: [] };
const REJECTIONS = new Map<bigint, Error>([
  [6n, new MembershipError('MEMBERSHIP_ID_NOT_FOUND', 'none')],
  [7n, new MembershipError('MEMBERSHIP_NOT_LEARNER', 'a voter')],
  [8n, new ServerError('SERVER_LEARNER_NOT_READY', 'behind')],
]);

const MANY = Array.from({ length: 3000 }, (_, at) => String(at).padEnd(1000, 'k'));
const KEYS = new Map([
  [1n, ['k']],
  [3n, MANY],
]);
const textsOf = (keys: Iterable<Uint8Array> | undefined) => keys && Array.from(keys, latin1);

const services: PeerServices = {
  ...NO_SERVICES,
  membership: {
    members: () => [],
    promote: (id) => {
      const rejection = REJECTIONS.get(id);
      return rejection === undefined ? Promise.resolve([LEARNER]) : Promise.reject(rejection);
    },
  },
  leases: {
    ...NO_SERVICES.leases,
    renew: (id) =>
      id === 1n ? Promise.resolve(60) : Promise.reject(new LeaseError('LEASE_NOT_FOUND', 'none')),
    timeToLive: async (id, { withKeys }) => {
      const keys = KEYS.get(id)?.map((key) => Buffer.from(key));
      return keys && { remainingTtlS: 9, grantedTtlS: 10, keys: withKeys ? keys : [] };
    },
  },
};

describe('requests to a leader', () => {
  let leader: TestMember;
  let urls: string[];
  const requests = new HttpLeaderRequests({ requestMs: 10_000, dialMs: 10_000 });

  before(async () => {
    leader = await TestMember.start(1n, { time: new ManualTime(), services });
    urls = ['http://127.0.0.1:1', leader.url];
  });
  after(async () => {
    requests.close();
    await leader.stop();
  });

  it('keep-alive -> the new TTL; an unknown lease -> LEASE_NOT_FOUND', async () => {
    assert.equal(await requests.renew(urls, 1n), 60);
    await assert.rejects(requests.renew(urls, 2n), { code: 'LEASE_NOT_FOUND' });
  });

  it('a term proof -> reaches the leader, pipelined or not', async (t) => {
    const proof = { from: 2n ** 64n - 1n, term: 12 };
    const renew = t.mock.method(services.leases, 'renew');
    const timeToLive = t.mock.method(services.leases, 'timeToLive');
    await requests.renew(['http://127.0.0.1:2', leader.url], 1n, proof);
    await requests.renew([leader.url], 1n, proof);
    await requests.renew([leader.url], 1n);
    await requests.timeToLive(urls, 1n, false, proof);
    assert.deepEqual(
      renew.mock.calls.map((call) => call.arguments[1]),
      [proof, proof, undefined],
    );
    assert.deepEqual(timeToLive.mock.calls[0]?.arguments[2], proof);
  });

  it('time to live -> includes the keys if requested; an unknown lease -> undefined', async () => {
    const { keys, ...lease } = (await requests.timeToLive(urls, 1n, true)) ?? { keys: [] };
    assert.deepEqual(lease, { remainingTtlS: 9, grantedTtlS: 10 });
    assert.deepEqual(textsOf(keys), ['k']);
    assert.deepEqual(textsOf((await requests.timeToLive(urls, 1n, false))?.keys), []);
    assert.equal(await requests.timeToLive(urls, 2n, false), undefined);
  });

  it('time to live -> all keys, even if they exceed the limit of other peer responses', async () => {
    assert.deepEqual(textsOf((await requests.timeToLive(urls, 3n, true))?.keys), MANY);
  });

  it('promote -> the members; each rejection -> its error code', async () => {
    assert.deepEqual(await requests.promote(urls, 5n), [LEARNER]);
    for (const [id, { code }] of REJECTIONS as Map<bigint, { code?: string } & Error>) {
      await assert.rejects(requests.promote(urls, id), { code });
    }
  });

  it('nothing listens at the URL -> rejects with ECONNREFUSED', async () => {
    await assert.rejects(requests.renew(['http://127.0.0.1:1'], 1n), { code: 'ECONNREFUSED' });
  });

  it('dialling the first URL times out -> the second is used, and is preferred afterwards', async (t) => {
    let dials = 0;
    // Like an address that drops packets: the TLS handshake never completes.
    const dead = createTcpServer((socket) => {
      dials++;
      socket.on('error', () => undefined).resume();
    });
    await new Promise<void>((resolve) => dead.listen(0, '127.0.0.1', resolve));
    const hasty = new HttpLeaderRequests({ requestMs: 3_600_000, dialMs: 1000 });
    t.after(() => {
      hasty.close();
      dead.close();
    });
    const both = [`https://127.0.0.1:${(dead.address() as AddressInfo).port}`, leader.url];
    const [lease, ttl] = await Promise.all([
      hasty.timeToLive(both, 1n, false),
      hasty.renew(both, 1n),
    ]);
    assert.deepEqual([lease?.grantedTtlS, ttl], [10, 60]);
    assert.equal(await hasty.renew(both, 1n), 60);
    assert.equal(dials, 2);
  });

  it('NODE-I27: an abort rejects sent and queued lease requests, but no promotion', async (t) => {
    const held = new Map<string | undefined, ServerResponse>();
    const paused = createServer((request, response) => void held.set(request.url, response));
    await new Promise<void>((resolve) => paused.listen(0, '127.0.0.1', resolve));
    const patient = new HttpLeaderRequests({ requestMs: 3_600_000, dialMs: 3_600_000 });
    t.after(() => {
      patient.close();
      paused.close();
    });
    const pausedUrl = `http://127.0.0.1:${(paused.address() as AddressInfo).port}`;
    const renew = () => patient.renew([pausedUrl, leader.url], 1n);
    const renewals = [renew()];
    const promotion = patient.promote([pausedUrl], 5n);
    await until('both requests arrive', () => held.size === 2);
    renewals.push(...Array.from({ length: 50 }, renew));

    patient.abortLeaseRequests();
    const outcomes = await Promise.allSettled(renewals);
    assert.deepEqual(new Set(outcomes.map(({ status }) => status)), new Set(['rejected']));
    held.get('/members/promote/5')?.end('[]');
    assert.deepEqual(await promotion, []);
    assert.equal(await patient.renew([leader.url], 1n), 60);
  });
});
