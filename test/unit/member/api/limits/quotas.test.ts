import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import {
  ReplicatedTree,
  type WriteOutcome,
} from '../../../../../src/features/v2/replicated-tree.ts';
import { unaryHandler } from '../../../../../src/member/api/relayed/main-thread-methods.ts';
import {
  AlarmType,
  CampaignRequest,
  CompactionRequest,
  Compare,
  DeleteRangeRequest,
  KVService,
  LockRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../../../../src/pb/index.ts';
import { Replica, type WriteRequest } from '../../../../../src/v2/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { SimThreads } from '../../../../sim/sim-threads.ts';
import { usersMember } from '../../../../support/core/auth/sim-users.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import { put, range, written } from '../../../../support/server/requests.ts';
import { rejections, usedOf, useRules } from '../../../../support/server/sim-limits.ts';
import { setting } from '../../../../support/v2/requests.ts';

const KB = 'v'.repeat(1000);
const { Put, Txn, DeleteRange, Compact } = KVService.methods;

async function withRules(...rules: string[]) {
  const sim = new SimMember(1);
  await sim.start();
  await useRules(sim.limits, ...rules);
  const outcomes = async (...calls: FakeUnaryCall[]) => {
    await sim.until(() => calls.every(({ isOver }) => isOver));
    return calls.map(({ failure }) => failure?.code ?? 'OK');
  };
  const remove = (key: string) =>
    sim.unary(
      DeleteRange.path,
      DeleteRangeRequest,
      DeleteRangeRequest.create({ key: utf8Bytes(key) }),
    );
  const compact = () =>
    sim.unary(Compact.path, CompactionRequest, {
      revision: sim.member.store.currentRevision,
      physical: false,
    });
  const txn = (fields: Partial<TxnRequest>) =>
    sim.unary(Txn.path, TxnRequest, TxnRequest.create(fields));
  return { sim, outcomes, remove, compact, txn };
}

const putOp = (key: string, value = '', more: Partial<PutRequest> = {}) =>
  RequestOp.create({
    requestPut: PutRequest.create({ key: utf8Bytes(key), value: utf8Bytes(value), ...more }),
  });

const [OK, FULL] = ['OK', 'ResourceExhausted'];

describe('prefix quotas', () => {
  it('LIMIT-I1 history fills the quota; reads, deletes and other prefixes work; a compaction makes room', async () => {
    const { sim, outcomes, remove, compact } = await withRules('prefix: /a/, max-bytes: 5kB');
    for (let at = 0; at < 4; at++) await written(sim, '/a/1', KB);
    const index = sim.member.raft.committedIndex;
    const rejected = put(sim, '/a/1', KB);
    await outcomes(rejected);
    assert.deepEqual(rejected.failure, {
      code: FULL,
      message:
        'etcdserver: prefix quota reached: r0 uses 4128 of 5000 bytes, of which 3096 are history, ' +
        'and this write needs 1.1 kB; old values and deleted keys count until a compaction',
    });
    assert.equal(sim.member.raft.committedIndex, index);
    assert.deepEqual(await outcomes(range(sim, '/a/1'), put(sim, '/b', KB), remove('/a/1')), [
      OK,
      OK,
      OK,
    ]);
    assert.deepEqual(await outcomes(put(sim, '/a/2', KB)), [FULL]);
    await outcomes(compact());
    assert.deepEqual(await outcomes(put(sim, '/a/2', KB)), [OK]);
    assert.deepEqual([rejections(sim.limits), sim.member.alarms.list(AlarmType.NONE)], [[2], []]);
  });

  it('LIMIT-I1 concurrent writes do not overshoot, and leave less than one write unused', async () => {
    const { sim, outcomes } = await withRules(
      'prefix: /a/, max-bytes: 20kB',
      'prefix: /b/, max-keys: 7',
    );
    await outcomes(
      ...Array.from({ length: 100 }, (_, at) => put(sim, `/${'ab'.charAt(at % 2)}/${at}`, KB)),
    );
    const [bytes = 0, keys] = sim.limits.status().map(({ measures }) => measures[0]?.used);
    assert.ok(bytes > 18_900 && bytes <= 20_000, `${bytes}`);
    assert.equal(keys, 7);
  });

  it('max-keys rejects only new keys, and counts one key once', async () => {
    const { sim, outcomes, remove } = await withRules('prefix: /a/, max-keys: 1');
    assert.deepEqual(await outcomes(put(sim, '/a/1', 'x'), put(sim, '/a/1', 'y')), [OK, OK]);
    const rejected = put(sim, '/a/2', '');
    assert.deepEqual(await outcomes(rejected, put(sim, '/a/1', KB)), [FULL, OK]);
    assert.match(rejected.failure?.message ?? '', /r0 uses 1 of 1 keys, and this write adds 1$/);
    assert.deepEqual(await outcomes(remove('/a/1'), put(sim, '/a/2', '')), [OK, OK]);
  });

  it("at max-keys, a txn's deletes make room for its puts, and each deleted key does so once", async () => {
    const { sim, outcomes, txn } = await withRules('prefix: /a/, max-keys: 2');
    for (const key of ['/a/1', '/a/2', '/b']) await written(sim, key, '');
    const del = (key: string, end = '') =>
      RequestOp.create({
        requestDeleteRange: DeleteRangeRequest.create({
          key: utf8Bytes(key),
          rangeEnd: utf8Bytes(end),
        }),
      });
    const [x, y, z] = [putOp('/a/x', ''), putOp('/a/y', ''), putOp('/a/z', '')];
    const compare = [Compare.create({ key: utf8Bytes('none') })];
    for (const request of [
      { success: [del('/a/missing'), x] },
      { success: [del('/b', '\0'), x] },
      { success: [del('/a/', '\0'), putOp('/a/1', ''), putOp('/a/2', ''), x] },
      { success: [del('/a/1'), del('/a/1'), x, y] },
      { success: [del('/a/2'), del('/', '/a/9'), del('/a/1', '/a/3'), x, y, z] },
      { compare, success: [del('/a/1'), x], failure: [x] },
    ])
      assert.deepEqual(await outcomes(txn(request)), [FULL]);
    const renames = [x, y].map((op) => txn({ success: [del('/a/1'), op] }));
    assert.deepEqual(await outcomes(...renames), [OK, FULL]);
    assert.deepEqual(await outcomes(txn({ success: [del('/a/x'), del('/', '/a/9'), y, z] })), [OK]);
  });

  it('LIMIT-I1 a large max-keys is exact, although updates far below it count as new in flight', async () => {
    const { sim, outcomes, txn } = await withRules('prefix: /a/, max-keys: 10101');
    const updates = Array.from({ length: 200 }, () => put(sim, '/a/first', 'x'));
    assert.deepEqual(new Set(await outcomes(...updates)), new Set([OK]));
    for (let part = 0; part < 101; part++) {
      const success = Array.from({ length: 100 }, (_, at) => putOp(`/a/${part}/${at}`, ''));
      assert.deepEqual(await outcomes(txn({ success })), [OK]);
    }
    assert.deepEqual(await outcomes(put(sim, '/a/new', ''), put(sim, '/a/first', '')), [FULL, OK]);
  });

  it('a txn costs its larger branch; nested puts, kept values, locks and elections count', async () => {
    const { sim, outcomes, txn } = await withRules('prefix: /a/, max-bytes: 2200');
    await written(sim, '/a/1', KB);
    const compare = [Compare.create({ key: utf8Bytes('none') })];
    const both = [putOp('/a/2', KB), putOp('/a/3', KB)];
    const nested = RequestOp.create({ requestTxn: TxnRequest.create({ success: both }) });
    assert.deepEqual(await outcomes(txn({ compare, failure: both }), txn({ success: [nested] })), [
      FULL,
      FULL,
    ]);
    const either = { compare, success: both.slice(0, 1), failure: both.slice(1) };
    assert.deepEqual(await outcomes(txn(either)), [OK]);
    assert.deepEqual(await outcomes(put(sim, '/a/1', '', { ignoreValue: true })), [FULL]);
    const name = utf8Bytes(`/a/${'n'.repeat(200)}`);
    const lock = sim.unary('/v3lockpb.Lock/Lock', LockRequest, LockRequest.create({ name }));
    const campaign = sim.unary(
      '/v3electionpb.Election/Campaign',
      CampaignRequest,
      CampaignRequest.create({ name }),
    );
    assert.deepEqual(await outcomes(lock, campaign), [FULL, FULL]);
  });

  it('a put must fit every quota above it', async () => {
    const { sim, outcomes } = await withRules(
      'prefix: /a/, max-keys: 2',
      'prefix: /a/b/, max-keys: 1',
    );
    const results = [];
    for (const key of ['/a/b/1', '/a/b/2', '/a/c', '/a/d'])
      results.push(...(await outcomes(put(sim, key, ''))));
    assert.deepEqual(
      [results, rejections(sim.limits)],
      [
        [OK, FULL, OK, FULL],
        [1, 1],
      ],
    );
  });

  it('the use is the same after a restart, a reload and a replaced state', async () => {
    const rule = 'prefix: /a/, max-bytes: 1MB, max-keys: 100';
    const { sim } = await withRules(rule);
    for (let at = 0; at < 9; at++) await written(sim, `/a/${at % 4}`, KB);
    const used = { 'max-bytes': 9 * 1032, 'max-keys': 4 };
    assert.deepEqual(usedOf(sim.limits), used);
    await sim.stop();
    await sim.start();
    for (const rules of [[rule], [rule, 'prefix: /a/1, max-keys: 9'], [], [rule]])
      await useRules(sim.limits, ...rules);
    assert.deepEqual(usedOf(sim.limits), used);
    // A new store tracks no prefix.
    sim.member.store.prefixes.track([]);
    await written(sim, '/a/0', KB);
    sim.member.events.stateReplaced.emit();
    assert.deepEqual(usedOf(sim.limits), { ...used, 'max-bytes': 10 * 1032 });
  });

  it('LIMIT-I2 root passes unless the rule names it; a denied user learns nothing of the use', async () => {
    const users = await usersMember();
    const { sim } = users;
    await useRules(sim.limits, 'prefix: u, max-keys: 1', 'prefix: x, max-keys: 1');
    assert.match(await users.told(put(users.as('u').sim, 'u2', '')), /^prefix quota reached/);
    assert.equal(await users.told(put(sim, 'x2', '')), 'permission denied');
    assert.equal(await users.told(put(users.as('root').sim, 'u2', '')), 'OK');
    await useRules(sim.limits, 'user: root, prefix: u, max-keys: 1');
    assert.match(await users.told(put(sim, 'u3', '')), /^prefix quota reached/);
  });

  it('LIMIT-I3 mode: report counts, and rejects nothing', async () => {
    const { sim } = await withRules('prefix: /a/, max-keys: 1, mode: report');
    for (let at = 0; at < 3; at++) await written(sim, `/a/${at}`, '');
    const [{ rejected, reported } = assert.fail()] = sim.limits.status();
    assert.deepEqual([rejected, reported], [0, 2]);
  });

  for (const rule of ['prefix: /a/, max-keys: 1', 'prefix: /a/, requests-per-second: 0.1']) {
    it(`in a bundle, a put beyond "${rule}" neither fails nor delays the others`, async () => {
      const { sim, outcomes } = await withRules(rule);
      const { member, scheduler: time, random, services, limits } = sim;
      const { table, requests } = new SimThreads(1, member, services, { time, random, limits });
      const calls = ['/a/1', '/a/2', '/b'].map((key) => {
        const call = new FakeUnaryCall();
        unaryHandler(table, Put.path)(
          call,
          PutRequest.encode(PutRequest.create({ key: utf8Bytes(key) })),
        );
        return call;
      });
      await sim.until(() => calls[2]?.isOver === true);
      assert.equal(calls[1]?.isOver, false);
      assert.deepEqual(await outcomes(...calls), [OK, FULL, OK]);
      assert.deepEqual([rejections(limits), requests.counts.unary.get('unknown')], [[1], 3]);
    });
  }

  it('v2: only the write beyond the quota fails, though it shares a batch; deletes work', async () => {
    const { sim } = await withRules('prefix: _etcd-ts/v2/node/a/, max-bytes: 500');
    const { member, scheduler } = sim;
    const ports = { member, scheduler, clock: scheduler, logger: new RecordingLogger() };
    const tree = new ReplicatedTree({ ...ports, empty: () => new Replica() });
    tree.start();
    const write = async (...requests: WriteRequest[]) => {
      const writes = requests.map(
        (one) => new Promise<WriteOutcome>((done) => tree.write(one, done)),
      );
      const results = await sim.settled(Promise.all(writes));
      return results.map((result) => ('code' in result ? result.code : OK));
    };
    assert.deepEqual(
      await write(setting('/a/1'), setting('/a/2', { value: KB }), setting('/b', { value: KB })),
      [OK, 'SERVER_OVER_QUOTA', OK],
    );
    assert.deepEqual(rejections(sim.limits), [1]);
    await useRules(sim.limits, 'prefix: _etcd-ts/v2/, max-bytes: 1');
    const removal = { ...setting('/a/1'), kind: 'delete', isRecursive: false } as const;
    assert.deepEqual(await write(removal), [OK]);
  });
});
