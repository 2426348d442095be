import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { lengthOf } from '../../../../../src/base/chunks.ts';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import { COMPACTED_WATCHERS_MAX } from '../../../../../src/mvcc/watch/watch-stream.ts';
import {
  CompactionRequest,
  Event,
  KeyValue,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { usersMember } from '../../../../support/core/auth/sim-users.ts';
import { type CreateText, createRequest } from '../../../../support/core/watch/watch-bench.ts';
import { written } from '../../../../support/server/requests.ts';
import { rejections, usedOf, useRules } from '../../../../support/server/sim-limits.ts';

function watching(sim: SimMember, ...creates: CreateText[]) {
  const call = sim.bidi('/etcdserverpb.Watch/Watch');
  const send = (request: WatchRequest) => call.receive(WatchRequest.encode(request));
  for (const create of creates) send(createRequest(create));
  const responses = () => call.sent.map((bytes) => WatchResponse.decode(bytes));
  const revisions = () =>
    responses()
      .flatMap(({ events }) => events)
      .map((bytes) => KeyValue.decode(Event.decode(bytes).kv ?? assert.fail()).modRevision);
  return { call, send, responses, revisions };
}

/** Revisions 2 to 101 alternate between /a/k and /b/k, with 1,000 bytes each. */
async function withHistory(rule: string) {
  const sim = new SimMember(1);
  await sim.start();
  for (let at = 0; at < 100; at++)
    await written(sim, `/${'ab'.charAt(at % 2)}/k`, 'v'.repeat(1000));
  await useRules(sim.limits, rule);
  return sim;
}

const ALL = { key: '/', rangeEnd: '0', startRevision: 2 };
const upTo = (last: number) => Array.from({ length: last - 1 }, (_, at) => at + 2);

describe('limits on history', () => {
  it('WATCH-I16 history arrives at the rate, whole and in order, and gets no request rejected', async () => {
    const sim = await withHistory('bytes-per-second: 10kB');
    const { call, revisions } = watching(sim, ALL);
    const startMs = sim.scheduler.monotonicMs();
    let last = 101;
    while (revisions().length < 100) {
      await sim.pass(200);
      last = await written(sim, '/c', '');
      sim.checkInvariants();
      const seconds = (sim.scheduler.monotonicMs() - startMs) / 1000;
      if (revisions().length < 100) assert.ok(lengthOf(call.sent) < 11_000 * (1 + seconds));
      assert.ok(seconds < 12);
    }
    await sim.pass(300);
    assert.deepEqual([revisions(), rejections(sim.limits)], [upTo(last), [0]]);
  });

  it('events of more than a second of the rate -> they arrive at that rate, and no request is rejected', async () => {
    const sim = await withHistory('bytes-per-second: 800');
    const { revisions } = watching(sim, ALL);
    const startMs = sim.scheduler.monotonicMs();
    while (revisions().length < 10) {
      await written(sim, '/c', '');
      await sim.pass(200);
    }
    const seconds = (sim.scheduler.monotonicMs() - startMs) / 1000;
    assert.ok(seconds > 11 && seconds < 15, `${seconds}`);
  });

  it('revisions of many small events -> they arrive at the rate, and no request is rejected', async () => {
    const sim = await withHistory('bytes-per-second: 1GB');
    const success = Array.from({ length: 30 }, (_, at) => {
      const put = { key: utf8Bytes(`/d/${at}`), value: new Uint8Array(1000) };
      return RequestOp.create({ requestPut: PutRequest.create(put) });
    });
    for (let at = 0; at < 5; at++) {
      const call = sim.unary('/etcdserverpb.KV/Txn', TxnRequest, TxnRequest.create({ success }));
      await sim.until(() => call.isOver);
    }
    await useRules(sim.limits, 'bytes-per-second: 10kB');
    const { revisions } = watching(sim, { key: '/d/', rangeEnd: '/d0', startRevision: 2 });
    const startMs = sim.scheduler.monotonicMs();
    while (revisions().length < 150) {
      await written(sim, '/c', '');
      await sim.pass(200);
    }
    const seconds = (sim.scheduler.monotonicMs() - startMs) / 1000;
    assert.ok(seconds > 12 && seconds < 15, `${seconds}`);
  });

  it('new streams and watchers share the rate', async () => {
    const sim = await withHistory('bytes-per-second: 10kB');
    let bytes = 0;
    for (let round = 0; round < 50; round++) {
      const streams = [watching(sim, ALL, ALL), watching(sim, ALL)];
      await sim.pass(100);
      for (const { call } of streams) call.cancel();
      for (const { responses } of streams)
        bytes += lengthOf(responses().flatMap(({ events }) => events));
    }
    assert.ok(bytes > 40_000 && bytes < 75_000, `${bytes}`);
  });

  it('a prefix rule is charged for its own events, and slows no other watcher of the stream', async () => {
    const sim = await withHistory('prefix: /a/, bytes-per-second: 10kB');
    const { responses, revisions } = watching(sim, ALL, { key: '/b/k', startRevision: 2 });
    await sim.pass(100);
    const ofOther = responses().filter(({ watchId }) => watchId === 1n);
    assert.equal(ofOther.flatMap(({ events }) => events).length, 50);
    await sim.pass(3000);
    assert.ok(revisions().length < 150);
    await sim.pass(2500);
    assert.equal(revisions().length, 150);
  });

  it('history makes progress while requests use up the rate; a reload ends the wait', async () => {
    const sim = await withHistory('bytes-per-second: 10kB');
    const { revisions } = watching(sim, ALL);
    await sim.pass(10);
    const before = revisions().length;
    const { scheduler, limits } = sim;
    const client = { user: '', commonName: '' };
    const greedy = scheduler.every(20, () =>
      limits.rates.admitsPut(client, { key: Uint8Array.of(1) }, 500),
    );
    await sim.pass(4000);
    greedy.cancel();
    assert.ok(revisions().length >= before + 8 && revisions().length < 40, `${revisions().length}`);
    await useRules(sim.limits);
    await sim.pass(500);
    assert.deepEqual(revisions(), upTo(101));
  });

  for (const option of ['mode: report', 'applies-to: writes']) {
    it(`${option} -> history is not slowed`, async () => {
      const sim = await withHistory(`bytes-per-second: 10kB, ${option}`);
      const { revisions } = watching(sim, ALL);
      await sim.pass(100);
      assert.deepEqual(revisions(), upTo(101));
      assert.equal((sim.limits.status()[0]?.reported ?? 0) > 0, option === 'mode: report');
    });
  }

  it('requests-per-second slows the creation of watchers, and denies none', async () => {
    const sim = await withHistory('requests-per-second: 20');
    const { responses } = watching(sim, ...Array.from({ length: 60 }, () => ({ key: 'k' })));
    await sim.pass(1000);
    assert.ok(responses().length < 40);
    await sim.pass(2500);
    assert.deepEqual(
      responses().map(({ canceled }) => canceled),
      Array(60).fill(false),
    );
  });
});

describe('limits on what a caller holds', () => {
  it('max-watchers counts all streams, also those from before the rule; an ended watcher makes room', async () => {
    const users = await usersMember();
    const { sim } = users.as('u');
    const first = watching(sim, { key: 'u' }, { key: 'u' });
    await useRules(sim.limits, 'user: "*", max-watchers: 3');
    const second = watching(sim, { key: 'u' }, { key: 'u' }, { key: 'x' });
    await sim.pass(1000);
    assert.deepEqual(
      second.responses().map(({ cancelReason }) => cancelReason),
      [
        '',
        'rpc error: code = ResourceExhausted desc = etcdserver: limit exceeded: r0 allows 3 watchers at a time',
        'rpc error: code = PermissionDenied desc = etcdserver: permission denied',
      ],
    );
    assert.equal(watching(users.as('root').sim, { key: 'u' }).responses()[0]?.canceled, false);
    second.send(WatchRequest.create({ cancelRequest: { watchId: 0n } }));
    assert.deepEqual(usedOf(sim.limits), { 'max-watchers': 2 });
    first.call.cancel();
    assert.deepEqual([usedOf(sim.limits), rejections(sim.limits)], [{ 'max-watchers': 0 }, [1]]);
  });

  it('a watcher that a compaction has cancelled makes room, and a stream keeps a bounded number of them', async () => {
    const sim = await withHistory(`max-watchers: ${COMPACTED_WATCHERS_MAX + 1}`);
    sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, { revision: 50, physical: false });
    await sim.pass(1000);
    const old = Array.from({ length: COMPACTED_WATCHERS_MAX + 1 }, () => ALL);
    const { send, responses } = watching(sim, ...old);
    await sim.pass(1000);
    assert.deepEqual(usedOf(sim.limits), { 'max-watchers': 0 });
    send(createRequest({ key: 'k' }));
    for (const watchId of [0n, 1n]) send(WatchRequest.create({ cancelRequest: { watchId } }));
    await sim.pass(1000);
    sim.checkInvariants();
    const last = responses().slice(2 * old.length);
    assert.deepEqual(
      [last.map(({ watchId, canceled }) => `${watchId} ${canceled}`), usedOf(sim.limits)],
      [[`${old.length} false`, '1 true'], { 'max-watchers': 1 }],
    );
  });

  it('max-leases counts grants in flight; a revocation, an expiry and a failed grant make room', async () => {
    const users = (await usersMember()).as('u');
    const { sim } = users;
    await useRules(sim.limits, 'user: u, max-leases: 2');
    const grant = (ID: bigint, TTL = 100) =>
      users.call('Lease/LeaseGrant', LeaseGrantRequest, { ID, TTL });
    const told = [];
    for (const call of [grant(1n), grant(2n, 5), grant(3n)]) told.push(await users.told(call));
    assert.deepEqual(told, ['OK', 'OK', 'limit exceeded: r0 allows 2 leases at a time']);
    await sim.pass(7000);
    assert.equal(await users.told(grant(1n)), 'lease already exists');
    await useRules(sim.limits, 'user: u, max-leases: 3');
    assert.deepEqual(usedOf(sim.limits), { 'max-leases': 1 });
    await users.send('Lease/LeaseRevoke', LeaseRevokeRequest, { ID: 1n });
    assert.deepEqual(usedOf(sim.limits), { 'max-leases': 0 });
  });

  it('LIMIT-I2 logins are limited by user, and wrong passwords use up none', async () => {
    const users = await usersMember();
    await useRules(users.sim.limits, 'user: "*", logins-per-second: 0.01');
    assert.match(await users.login('u', 'wrong'), /^authentication failed/);
    assert.equal(await users.login('u'), 'OK');
    assert.match(
      await users.login('u'),
      /^too many requests: r0 allows 0.01 logins a second; retry in/,
    );
    assert.deepEqual([await users.login('root'), await users.login('root')], ['OK', 'OK']);
  });
});
