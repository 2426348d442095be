import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { messageOf } from '../../../../src/base/error-text.ts';
import { ReplicatedTree, type WriteOutcome } from '../../../../src/features/v2/replicated-tree.ts';
import type { Member } from '../../../../src/member/runtime/member.ts';
import { DeleteRangeRequest, KVService, PutRequest } from '../../../../src/pb/index.ts';
import { Replica, ROW_PREFIX, TreeError, type WriteRequest } from '../../../../src/v2/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { writeRows } from '../../../support/v2/member-rows.ts';
import { setting } from '../../../support/v2/requests.ts';

/** The tree of member `localId`, whose proposals and reads take `delayMs` to the leader. */
function treeOf(
  { member, scheduler }: SimMember,
  localId: bigint,
  delayMs: number,
  requestFailed: (error: unknown) => void = assert.ifError,
) {
  const own = {
    requestFailed,
    cluster: { localId },
    propose: (...args: Parameters<Member['propose']>) =>
      scheduler.after(delayMs, () => member.propose(...args)),
    linearizable: (...args: Parameters<Member['linearizable']>) =>
      scheduler.after(delayMs, () => member.linearizable(...args)),
  };
  const { store, hub, auth, quota, raft, v2Protection } = member;
  const tree = new ReplicatedTree({
    member: {
      store,
      hub,
      auth,
      quota,
      raft,
      v2Protection,
      ...own,
    } as unknown as Member,
    clock: scheduler,
    logger: new RecordingLogger(),
    scheduler,
    empty: () => new Replica(),
  });
  tree.start();
  return tree;
}

async function setUp() {
  const sim = new SimMember(1);
  await sim.start();
  const write = (tree: ReplicatedTree, request: WriteRequest) =>
    sim.settled(new Promise<WriteOutcome>((done) => tree.write(request, done)));
  return { sim, write, near: treeOf(sim, 1n, 1) };
}

/** Writes in a loop. Returns a getter for the number of writes so far. */
function writeContinuously(tree: ReplicatedTree): () => number {
  let count = 0;
  const again = (): void => tree.write(setting('/busy', { value: `${count++}` }), again);
  again();
  return () => count;
}

describe('the replicated tree', () => {
  it('V2-I2 continuous writers with different latencies all make progress', async () => {
    const { sim, near } = await setUp();
    const counts = [near, treeOf(sim, 2n, 20), treeOf(sim, 3n, 50)].map(writeContinuously);
    await sim.pass(3000);
    for (const count of counts) assert.ok(count() >= 15, `only ${count()} writes`);
  });

  it('V2-I2 continuous writes starve neither error responses nor expiry', async () => {
    const { sim, near, write } = await setUp();
    await write(near, setting('/brief', { expiresNs: near.nowNs + 200_000_000n }));
    writeContinuously(near);
    let outcome: WriteOutcome | undefined;
    treeOf(sim, 2n, 20).write(setting('/none', { prevExist: true }), (result) => {
      outcome = result;
    });
    await sim.pass(700);
    assert.equal(outcome instanceof TreeError && outcome.number, 100);
    assert.equal(near.replica.find('/brief'), undefined);
  });

  it("a dead member's write ticket delays only one write, by about a second at most", async () => {
    const { sim, near, write } = await setUp();
    const ticket = PutRequest.create({ key: fromLatin1(`${ROW_PREFIX}turn/dead`) });
    sim.unary(KVService.methods.Put.path, PutRequest, ticket);
    await sim.pass(50);
    for (const [minMs, maxMs] of [
      [400, 1100],
      [0, 100],
    ] as const) {
      const sinceMs = sim.scheduler.monotonicMs();
      await write(near, setting('/a'));
      const tookMs = sim.scheduler.monotonicMs() - sinceMs;
      assert.ok(tookMs >= minMs && tookMs < maxMs, `it took ${tookMs} ms`);
    }
  });

  it('V2-I3 deleting all rows through the v3 API closes watches and resets the tree', async () => {
    const { sim, near, write } = await setUp();
    await write(near, setting('/a'));
    let ends = 0;
    near.replica.watch({
      path: '/b',
      isRecursive: false,
      since: 1,
      tell: () => assert.fail(),
      end: () => ends++,
    });
    const all = DeleteRangeRequest.create({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
    sim.unary(KVService.methods.DeleteRange.path, DeleteRangeRequest, all);
    await sim.pass(100);
    await write(near, setting('/b'));
    assert.deepEqual([ends, near.replica.index, near.replica.namesIn('/')], [1, 4, ['b']]);
  });

  it('V2-I7 an invalid row fails reads and writes, until it is deleted', async () => {
    const { sim, near, write } = await setUp();
    await write(near, setting('/a'));
    const key = `${ROW_PREFIX}node/b`;
    await writeRows(sim, { put: [{ key, value: fromLatin1('hello') }] });
    for (const tree of [near, treeOf(sim, 2n, 1)]) {
      const read = new Promise((resolve) => tree.whenCurrent(() => resolve('served'), resolve));
      for (const outcome of [await sim.settled(read), await write(tree, setting('/c'))])
        assert.match(String(outcome), /_etcd-ts\/v2\/node\/b, written at revision 3, is invalid/);
    }
    await writeRows(sim, { removed: [key] });
    await write(near, setting('/d'));
    assert.deepEqual(near.replica.namesIn('/'), ['a', 'd']);
  });

  for (const method of ['try', 'apply', 'hasEnded'] as const) {
    it(`V2-I7 an exception in Replica.${method} is reported, and another replica is loaded`, async (t) => {
      const { sim, write } = await setUp();
      const bugs: unknown[] = [];
      const tree = treeOf(sim, 2n, 1, (error) => bugs.push(error));
      await write(tree, setting('/a'));
      const [broken, bug] = [tree.replica, new TypeError('a bug')];
      t.mock.method(broken, method, () => assert.fail(bug));
      await write(tree, setting('/b'));
      await sim.until(() => bugs.length > 0);
      assert.match(messageOf(await write(tree, setting('/c'))), /reloads its keys/);
      await sim.until(() => tree.problem === undefined);
      await write(tree, setting('/d'));
      assert.notEqual(tree.replica, broken);
      const names = method === 'try' ? ['a', 'd'] : ['a', 'b', 'd'];
      assert.deepEqual([tree.replica.namesIn('/'), bugs], [names, [bug]]);
    });
  }

  it('V2-I5 after a snapshot, requests wait until the replica includes it', async () => {
    const { sim, near, write } = await setUp();
    await write(near, setting('/a', { value: '1' }));
    const joining = new SimMember(2);
    await joining.start();
    const {
      scheduler,
      member: { store, hub, cluster, raft },
    } = joining;
    const member = { store, hub, cluster, raft, requestFailed: assert.ifError };
    const tree = new ReplicatedTree({
      member: member as unknown as Member,
      clock: scheduler,
      logger: new RecordingLogger(),
      scheduler,
      empty: () => new Replica(),
    });
    tree.start();
    await joining.pass(10);
    member.store = sim.member.store;
    hub.restored(member.store);
    const seen = new Promise((resolve) =>
      tree.whenReady(() => resolve(tree.replica.find('/a')?.value), assert.ifError),
    );
    while (hub.needsCatchUp) await joining.settled(Promise.resolve(hub.catchUp()));
    assert.equal(await joining.settled(seen), '1');
  });
});
