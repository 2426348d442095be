/** A member whose values are on the disk, and not in its cache. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { joinUnspooled } from '../../../../src/base/spool.ts';
import type { RequestKind, RequestOf } from '../../../../src/member/apply/requests.ts';
import { MEMORY_PLAN_DEFAULT } from '../../../../src/member/config/memory-plan.ts';
import { SHORT_SLICE_BYTES, SliceRunner } from '../../../../src/mvcc/slice-runner.ts';
import { SLICE_BYTES_MAX } from '../../../../src/mvcc/slice-size.ts';
import * as pb from '../../../../src/pb/index.ts';
import { writeAsRoot } from '../../../sim/clients/write-as-root.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { answered } from '../../../support/server/requests.ts';

const KEYS = 300;
const ALL = { key: fromLatin1('k'), rangeEnd: fromLatin1('l') };
const keyOf = (at: number) => fromLatin1(`k${at}`);

async function start(valueCache = 1024) {
  const shares = { ...MEMORY_PLAN_DEFAULT.shares, valueCache };
  const sim = new SimMember(1, { memory: { ...MEMORY_PLAN_DEFAULT, shares } });
  const write = async <K extends RequestKind>(kind: K, request: RequestOf[K]) =>
    assert.ok(await sim.settled(writeAsRoot(sim.member, kind, request)));
  await sim.start();
  await write('leaseGrant', { ID: 1n, TTL: 600 });
  const success = Array.from({ length: KEYS }, (_, at) =>
    pb.RequestOp.create({
      requestPut: pb.PutRequest.create({ key: keyOf(at), value: new Uint8Array(500), lease: 1n }),
    }),
  );
  for (let times = 0; times < 2; times++) await write('txn', pb.TxnRequest.create({ success }));
  await sim.stop();
  await sim.start();
  return { sim, write };
}

/** Returns the function that ends the hang. */
function hangReads({ backend }: SimMember): () => void {
  let resume = (): void => undefined;
  const hang = new Promise<void>((resolve) => (resume = resolve));
  backend.delayRead = () => hang;
  return resume;
}

function watch(sim: SimMember, startRevision = 0, reads = true) {
  const responses: pb.WatchResponse[] = [];
  const stream = sim.member.hub.openStream({
    send: (message) =>
      responses.push(pb.WatchResponse.decode(joinUnspooled([message].flat()))) === 1 || reads,
  });
  stream.handle(
    pb.WatchRequest.create({
      createRequest: pb.WatchCreateRequest.create({ ...ALL, prevKv: true, startRevision }),
    }),
  );
  sim.member.catchUp.kick();
  return {
    stream,
    responses,
    events: () => responses.flatMap(({ events }) => events).map((bytes) => pb.Event.decode(bytes)),
  };
}

describe('a large delete of watched keys', () => {
  for (const kind of ['deleteRange', 'leaseRevoke'] as const)
    it(`${kind} -> the watcher stays synced, and gets every previous value`, async () => {
      const { sim, write } = await start();
      const { events } = watch(sim);
      await write(kind, kind === 'leaseRevoke' ? { ID: 1n } : pb.DeleteRangeRequest.create(ALL));
      assert.equal(sim.member.hub.counts().slowWatchers, 0);
      assert.equal(events().filter(({ prevKv }) => prevKv !== undefined).length, KEYS);
    });
});

describe('WATCH-I15: writes beside an unsynced watcher', () => {
  /** Sixteen writers that never pause, and have written the history of several passes. */
  async function underLoad(t: TestContext) {
    const { sim } = await start();
    const value = new Uint8Array(50_000);
    const load = { puts: 0, isOver: false };
    t.after(() => (load.isOver = true));
    const put = (at: number): void =>
      sim.member.propose('put', pb.PutRequest.create({ key: keyOf(at), value }), ({ error }) => {
        assert.equal(error, undefined);
        load.puts++;
        if (!load.isOver) put(at);
      });
    for (let at = 0; at < 16; at++) put(at);
    const until = async (isDone: () => boolean) => {
      const deadlineMs = sim.member.clock.monotonicMs() + 5000;
      while (!isDone()) {
        assert.ok(
          load.puts < 3000 && sim.member.clock.monotonicMs() < deadlineMs,
          `${load.puts} puts`,
        );
        await sim.step();
      }
    };
    await until(() => load.puts >= 400);
    return { sim, load, until };
  }

  it('history is read more slowly than it is written -> the watcher catches up', async (t) => {
    const { sim, until } = await underLoad(t);
    sim.member.hub.yieldTurn = () => new Promise((resolve) => sim.scheduler.after(80, resolve));
    watch(sim, 4);
    await until(() => sim.member.hub.counts().slowWatchers === 0);
  });

  /** The longest wait of 200 puts at a steady rate, while each slow pass covers very little. */
  async function longestPutMs(t: TestContext, key: string, bytes = 1000): Promise<number> {
    const { sim } = await start();
    const { hub, clock } = sim.member;
    hub.yieldTurn = () => new Promise((resolve) => sim.scheduler.after(150, resolve));
    t.mock.method(hub, 'catchUp', async () => ({ revisions: 1, bytes }));
    watch(sim, 2);
    const put = pb.PutRequest.create({ key: fromLatin1(key), value: new Uint8Array(40_000) });
    const waitsMs: number[] = [];
    for (let at = 0; at < 200; at++)
      sim.scheduler.after(25 * at, () => {
        const sinceMs = clock.monotonicMs();
        sim.member.propose('put', put, () => waitsMs.push(clock.monotonicMs() - sinceMs));
      });
    while (waitsMs.length < 200) await sim.step();
    return Math.max(...waitsMs);
  }

  it('the writers do not slow down -> the pauses do not add up to a timeout', async (t) => {
    const waitMs = await longestPutMs(t, 'k');
    assert.ok(waitMs > 1000 && waitMs < 2200, `${waitMs} ms`);
  });

  it('the passes gain ground -> the writes keep waiting for them', async (t) => {
    assert.ok((await longestPutMs(t, 'k', 100_000)) > 4000);
  });

  it('the keys are not watched -> the writes do not wait for a pass that covers little', async (t) => {
    const waitMs = await longestPutMs(t, 'other');
    assert.ok(waitMs < 100, `${waitMs} ms`);
  });

  it('each pass takes a second -> the watcher still gains ground', async (t) => {
    const { sim, load, until } = await underLoad(t);
    let passes = 0;
    sim.member.hub.yieldTurn = () =>
      new Promise((resolve) => sim.scheduler.after(passes++ === 0 ? 0 : 1000, resolve));
    t.mock.method(sim.member.hub, 'catchUp', async () => ({ revisions: 40, bytes: 2_000_000 }));
    const { clock, catchUp } = sim.member;
    watch(sim, 4);
    await until(() => catchUp.pausesApply);
    const [puts, endMs] = [load.puts, clock.monotonicMs() + 3000];
    await until(() => clock.monotonicMs() >= endMs);
    assert.ok(load.puts - puts < 3 * 40, `${load.puts - puts} puts`);
  });

  it('a pass hangs -> writes continue', async (t) => {
    const { sim, load, until } = await underLoad(t);
    const { responses } = watch(sim, 4);
    await until(() => responses.length > 1);
    hangReads(sim);
    await until(() => sim.member.catchUp.pausesApply);
    const { puts } = load;
    await until(() => load.puts > puts + 100);
  });

  it('the client does not read -> no write waits, and a compaction completes', async (t) => {
    const { sim, load, until } = await underLoad(t);
    const { stream } = watch(sim, 4, false);
    await until(() => stream.isFull);
    const { puts } = load;
    await until(() => sim.member.catchUp.pausesApply || load.puts > puts + 100);
    assert.equal(sim.member.catchUp.pausesApply, false);
    load.isOver = true;
    assert.ok(
      await sim.settled(writeAsRoot(sim.member, 'compaction', { revision: puts, physical: true })),
    );
    await sim.settled(sim.member.store.compactionsSettled());
  });
});

describe('values on the disk', () => {
  it('MVCC-I12: writes that get a past revision -> no read blocks', async () => {
    const { sim } = await start(1 << 20);
    const writes = Array.from({ length: 20 }, (_, at) => {
      const success = [
        { requestRange: pb.RangeRequest.create({ key: keyOf(at), revision: 2 }) },
        { requestPut: pb.PutRequest.create({ key: fromLatin1('x') }) },
      ].map((op) => pb.RequestOp.create(op));
      return sim.unary('/etcdserverpb.KV/Txn', pb.TxnRequest, pb.TxnRequest.create({ success }));
    });
    for (const [at, call] of writes.entries()) {
      const { responses } = await answered(sim, call, pb.TxnResponse);
      const rows = responses[0]?.responseRange?.kvs.map((row) => pb.KeyValue.decode(row));
      assert.deepEqual(
        rows?.map((row) => [latin1(row.key), row.modRevision]),
        [[`k${at}`, 2]],
      );
    }
    assert.equal(sim.backend.blockingReads, 0);
  });

  it('a txn of many gets is repeated -> its values are soon cached', async (t) => {
    const { sim } = await start(1 << 16);
    const { store } = sim.member;
    const success = Array.from({ length: 24 }, (_, at) =>
      pb.RequestOp.create({ requestRange: pb.RangeRequest.create({ key: keyOf(KEYS - 1 - at) }) }),
    );
    await sim.settled(Promise.resolve(store.range(pb.RangeRequest.create(ALL))));
    const { mock } = t.mock.method(sim.backend, 'getMany');
    for (let times = 0; times < 20; times++)
      await sim.settled(Promise.resolve(store.readTxn(pb.TxnRequest.create({ success }))));
    assert.ok(mock.callCount() > 0 && mock.callCount() <= 3, `${mock.callCount()} batches`);
  });

  it('a stop while a read hangs -> the member waits without using the CPU', async (t) => {
    const { sim } = await start();
    const resume = hangReads(sim);
    const { store } = sim.member;
    const reading = store.range(pb.RangeRequest.create(ALL));
    const closing = store.close();
    const { mock } = t.mock.method(sim.scheduler, 'defer');
    for (let steps = 0; steps < 200; steps++) await sim.step();
    assert.ok(mock.callCount() < 150, `${mock.callCount()} turns`);
    resume();
    await sim.settled(Promise.all([reading, closing]));
  });

  it("MVCC-I15: a long read's slices shrink beside few short calls, and not beside none or many", () => {
    const slices = new SliceRunner(() => Promise.resolve());
    const next = slices.sizer();
    const after = (calls: number): number => {
      slices.shortCalls += calls;
      return next();
    };
    assert.deepEqual([0, 1, 100, 1].map(after), [
      SLICE_BYTES_MAX,
      SHORT_SLICE_BYTES,
      SLICE_BYTES_MAX,
      SHORT_SLICE_BYTES,
    ]);
    assert.equal(Array.from({ length: 15 }, next).at(-1), SLICE_BYTES_MAX);
  });
});
