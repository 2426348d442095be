import assert from 'node:assert/strict';
import { request } from 'node:http';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { LeaseError } from '../../../../../src/lease/index.ts';
import { MembershipError } from '../../../../../src/member/cluster/membership-error.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import { MvccError } from '../../../../../src/mvcc/index.ts';
import {
  LeaseInternalRequest,
  LeaseInternalResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
} from '../../../../../src/pb/index.ts';
import { HASH_REQUEST_BYTES_MAX } from '../../../../../src/server/peer/serve/hash-kv.ts';
import { LEASE_REQUEST_BYTES_MAX } from '../../../../../src/server/peer/serve/leases.ts';
import type { PeerServices } from '../../../../../src/server/peer/serve/peer-services.ts';
import { POSTED_MESSAGE_BYTES_MAX } from '../../../../../src/server/peer/serve/raft-messages.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';
import { NO_SERVICES, TestMember } from '../../../../support/peer/test-member.ts';
import { until } from '../../../../support/until.ts';

const MEMBERS = [
  {
    id: 2n ** 63n,
    peerURLs: ['http://a:1'],
    isLearner: false,
    name: 'a',
    clientURLs: ['http://a:2'],
  },
  { id: 5n, peerURLs: ['http://b:1'], isLearner: true, name: '', clientURLs: [] },
];
const MEMBERS_JSON =
  '[{"id":9223372036854775808,"peerURLs":["http://a:1"],"name":"a","clientURLs":["http://a:2"]},' +
  '{"id":5,"peerURLs":["http://b:1"],"isLearner":true}]\n';

interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Buffer;
}

describe('peer services', () => {
  let time: ManualTime;
  let member: TestMember;
  let services: { -readonly [K in keyof PeerServices]: PeerServices[K] };

  beforeEach(async () => {
    time = new ManualTime();
    services = { ...NO_SERVICES };
    member = await TestMember.start(1n, { time, services });
  });
  afterEach(async () => member.stop());

  function send(path: string, body?: Uint8Array | string, method = 'POST'): Promise<HttpResponse> {
    const headers = {
      'Content-Length': body === undefined ? 0 : Buffer.byteLength(body),
      'X-Server-Version': '3.6.14',
      'X-Min-Cluster-Version': '3.0.0',
      'X-Etcd-Cluster-ID': 'cdef',
      Authorization: 'token',
    };
    return new Promise((resolve, reject) => {
      const req = request(`${member.url}${path}`, { method, headers, agent: false });
      req.on('error', reject);
      req.once('response', (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('end', () => {
          const { statusCode: status = 0, headers: responseHeaders } = response;
          resolve({ status, headers: responseHeaders, body: Buffer.concat(chunks) });
        });
      });
      req.end(body);
    });
  }

  async function statusAndText(path: string, body?: Uint8Array | string, method = 'POST') {
    const response = await send(path, body, method);
    return [response.status, response.body.toString()];
  }

  describe('/members', () => {
    it('GET -> the members as JSON, in order and with exact IDs, and the cluster ID header', async () => {
      services.membership = { ...NO_SERVICES.membership, members: () => MEMBERS };
      const { status, headers, body } = await send('/members', undefined, 'GET');
      assert.deepEqual([status, body.toString()], [200, MEMBERS_JSON]);
      assert.equal(headers['content-type'], 'application/json');
      assert.equal(headers['x-etcd-cluster-id'], 'cdef');
    });

    it('promote: a valid ID -> passed to the member, and the new membership is returned', async () => {
      const calls: unknown[] = [];
      const promote = (...args: unknown[]): Promise<typeof MEMBERS> => {
        calls.push(args);
        return Promise.resolve(MEMBERS);
      };
      services.membership = { ...NO_SERVICES.membership, promote };
      const response = await statusAndText('/members/promote/18446744073709551615');
      assert.deepEqual(response, [200, MEMBERS_JSON]);
      assert.deepEqual(calls, [[2n ** 64n - 1n]]);
    });

    for (const [code, expected] of [
      ['MEMBERSHIP_ID_NOT_FOUND', [404, 'membership: ID not found\n']],
      ['MEMBERSHIP_NOT_LEARNER', [412, 'membership: can only promote a learner member\n']],
      ['MEMBERSHIP_BAD_JSON', [500, '{"message":"Internal Server Error"}']],
    ] as const) {
      it(`promote: ${code} -> ${expected[0]}`, async () => {
        const promote = (): Promise<never> => Promise.reject(new MembershipError(code, 'no'));
        services.membership = { ...NO_SERVICES.membership, promote };
        assert.deepEqual(await statusAndText('/members/promote/5'), expected);
      });
    }

    for (const id of ['', 'x', '-1', '18446744073709551616', '5/6']) {
      it(`promote: invalid ID "${id}" -> 404`, async () => {
        const text = `member ${id} not found in cluster\n`;
        assert.deepEqual(await statusAndText(`/members/promote/${id}`), [404, text]);
      });
    }
  });

  describe('/members/hashkv', () => {
    const hashing = (compactRevision: number): void => {
      services.hashes = {
        hashAt: (revision) =>
          Promise.resolve({
            currentRevision: 9,
            hash: 77,
            compactRevision,
            hashRevision: revision,
          }),
      };
    };

    it('a revision -> its hash, with zero fields omitted', async () => {
      hashing(-1);
      assert.deepEqual(await statusAndText('/members/hashkv', '{"revision":5}', 'GET'), [
        200,
        '{"header":{"revision":9},"hash":77,"compact_revision":-1,"hash_revision":5}',
      ]);
      hashing(0);
      for (const body of ['{}', 'null', '{"other":1}']) {
        assert.deepEqual(await statusAndText('/members/hashkv', body, 'GET'), [
          200,
          '{"header":{"revision":9},"hash":77}',
        ]);
      }
    });

    for (const body of ['', 'x', '[]', '7', '{"revision":"5"}', '{"revision":0.5}']) {
      it(`invalid body ${body === '' ? '(empty)' : body} -> 400`, async () => {
        hashing(0);
        const response = await statusAndText('/members/hashkv', body, 'GET');
        assert.deepEqual(response, [400, 'error unmarshalling request\n']);
      });
    }

    for (const [code, text] of [
      ['MVCC_COMPACTED', 'mvcc: required revision has been compacted'],
      ['MVCC_FUTURE_REVISION', 'mvcc: required revision is a future revision'],
    ] as const) {
      it(`${code} -> 400 with the text that peers match on`, async () => {
        services.hashes = { hashAt: () => Promise.reject(new MvccError(code, 'other words')) };
        assert.deepEqual(await statusAndText('/members/hashkv', '{"revision":5}', 'GET'), [
          400,
          `${text}\n`,
        ]);
      });
    }

    it('a body larger than HASH_REQUEST_BYTES_MAX -> 413', async () => {
      const [status] = await statusAndText(
        '/members/hashkv',
        ' '.repeat(HASH_REQUEST_BYTES_MAX + 1),
        'GET',
      );
      assert.equal(status, 413);
    });
  });

  describe('/leases', () => {
    const keepAlive = LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ ID: 7n }));
    const timeToLive = LeaseInternalRequest.encode({
      leaseTimeToLiveRequest: LeaseTimeToLiveRequest.create({ ID: 7n, keys: true }),
    });

    function leases(parts: Partial<PeerServices['leases']>): void {
      services.leases = { ...NO_SERVICES.leases, ...parts };
    }

    it('keep-alive -> the new TTL', async () => {
      leases({ renew: (id) => Promise.resolve(id === 7n ? 60 : 0) });
      const { status, headers, body } = await send('/leases', keepAlive);
      assert.equal(status, 200);
      assert.equal(headers['content-type'], 'application/protobuf');
      const response = LeaseKeepAliveResponse.decode(body);
      assert.deepEqual([response.ID, response.TTL], [7n, 60]);
    });

    it('keep-alive: an unknown lease -> 404; not the primary lessor -> 400', async () => {
      leases({ renew: () => Promise.reject(new LeaseError('LEASE_NOT_FOUND', 'x')) });
      assert.deepEqual(await statusAndText('/leases', keepAlive), [404, 'lease not found\n']);
      leases({ renew: () => Promise.reject(new LeaseError('LEASE_NOT_PRIMARY', 'x')) });
      assert.deepEqual(await statusAndText('/leases', keepAlive), [400, 'not a primary lessor\n']);
    });

    it('time to live -> the remaining TTL, and the keys if requested', async () => {
      const keys = [Buffer.from('a'), Buffer.from('b')];
      leases({
        timeToLive: async (_, { withKeys }) => ({
          grantedTtlS: 60,
          remainingTtlS: 42,
          keys: withKeys ? keys : [],
        }),
      });
      const { body } = await send('/leases/internal', timeToLive);
      const response = LeaseInternalResponse.decode(body).leaseTimeToLiveResponse;
      assert.deepEqual(
        [
          response?.ID,
          response?.TTL,
          response?.grantedTTL,
          response?.keys.map((key) => Buffer.from(key).toString()),
        ],
        [7n, 42, 60, ['a', 'b']],
      );
      assert.ok(response?.header !== undefined);
    });

    it('time to live: an unknown lease -> 404; not the primary lessor -> 500', async () => {
      leases({ timeToLive: async () => undefined });
      assert.deepEqual(await statusAndText('/leases/internal', timeToLive), [
        404,
        'lease not found\n',
      ]);
      leases({
        timeToLive: () => {
          throw new LeaseError('LEASE_NOT_PRIMARY', 'x');
        },
      });
      assert.deepEqual(await statusAndText('/leases/internal', timeToLive), [
        500,
        'not a primary lessor\n',
      ]);
    });

    for (const [path, body] of [
      ['/leases', keepAlive],
      ['/leases/internal', timeToLive],
    ] as const) {
      it(`${path}: not applied in time -> 408`, async () => {
        const error = new ServerError('SERVER_TIMEOUT_WAIT_APPLIED', 'timed out');
        leases({ renew: () => Promise.reject(error), timeToLive: () => Promise.reject(error) });
        const pending = statusAndText(path, body);
        const text = 'waiting for node to catch up its applied index has timed out\n';
        assert.deepEqual(await pending, [408, text]);
      });

      it(`${path}: a slow confirmation of leadership is awaited, since retries would add load`, async () => {
        let confirm: (() => void) | undefined;
        leases({
          renew: () => new Promise((resolve) => (confirm = () => resolve(1))),
          timeToLive: () => new Promise((resolve) => (confirm = () => resolve(undefined))),
        });
        const pending = statusAndText(path, body);
        await until('the wait', () => confirm !== undefined);
        time.advance(3000);
        confirm?.();
        assert.equal((await pending)[0], path === '/leases' ? 200 : 404);
      });

      it(`${path}: a body over LEASE_REQUEST_BYTES_MAX -> 413; GET -> 405; malformed -> 400`, async () => {
        leases({ renew: () => Promise.resolve(1) });
        const long = new Uint8Array(LEASE_REQUEST_BYTES_MAX + 1);
        assert.deepEqual(await statusAndText(path, long), [413, 'request body too large\n']);
        assert.deepEqual(await statusAndText(path, undefined, 'GET'), [
          405,
          'Method Not Allowed\n',
        ]);
        assert.deepEqual(await statusAndText(path, Uint8Array.of(0xff)), [
          400,
          'error unmarshalling request\n',
        ]);
      });
    }

    it('/leases/internal without a LeaseTimeToLiveRequest -> 400', async () => {
      leases({});
      const [status] = await statusAndText('/leases/internal', new Uint8Array(0));
      assert.equal(status, 400);
    });
  });

  it("/downgrade/enabled -> the member's result, or 500 if the read fails", async () => {
    services.downgradeEnabled = () => Promise.resolve(true);
    const { status, headers, body } = await send('/downgrade/enabled', undefined, 'GET');
    assert.deepEqual([status, body.toString()], [200, 'true']);
    assert.equal(headers['content-type'], 'text/plain');
    services.downgradeEnabled = () =>
      Promise.reject(new ServerError('SERVER_TIMEOUT', 'timed out'));
    assert.deepEqual(await statusAndText('/downgrade/enabled', undefined, 'GET'), [
      500,
      'failed linearized read: timed out\n',
    ]);
  });

  it('/version -> as on the client port; a handler exception -> reported, connection closed', async () => {
    const [status, text] = await statusAndText('/version', undefined, 'GET');
    assert.equal(status, 200);
    assert.match(String(text), /"etcdcluster":"3.6.0"/);
    services.leases = { ...NO_SERVICES.leases };
    await assert.rejects(
      statusAndText(
        '/leases/internal',
        LeaseInternalRequest.encode({ leaseTimeToLiveRequest: LeaseTimeToLiveRequest.create() }),
      ),
    );
    assert.equal(member.handlerErrors.length, 1);
  });

  it('a POSTed message larger than POSTED_MESSAGE_BYTES_MAX -> 413 (PEER-I2)', async () => {
    const req = request(`${member.url}/raft`, {
      method: 'POST',
      agent: false,
      headers: { 'X-Server-Version': '3.6.14', 'X-Etcd-Cluster-ID': 'cdef' },
    });
    const status = await new Promise((resolve) => {
      // The server does not read the rest of the body, so the connection may close during a write.
      req.on('error', () => undefined);
      req.once('response', (response) => resolve(response.resume().statusCode));
      const chunk = Buffer.alloc(8 << 20);
      for (let sent = 0; sent <= POSTED_MESSAGE_BYTES_MAX; sent += chunk.length) req.write(chunk);
    });
    assert.equal(status, 413);
  });
});
