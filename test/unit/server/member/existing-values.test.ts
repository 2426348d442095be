/** A member whose values are on the disk, and not in its cache. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { joinUnspooled } from '../../../../src/base/spool.ts';
import { SLICE_BYTES_MAX } from '../../../../src/mvcc/range/range-scan.ts';
import { SHORT_SLICE_BYTES, SliceRunner } from '../../../../src/mvcc/slice-runner.ts';
import * as pb from '../../../../src/pb/index.ts';
import type { RequestKind, RequestOf } from '../../../../src/server/apply/requests.ts';
import { MEMORY_PLAN_DEFAULT } from '../../../../src/server/config/memory-plan.ts';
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

function watch(sim: SimMember, prevKv: boolean, reads = true) {
  const responses: pb.WatchResponse[] = [];
  const stream = sim.member.hub.openStream({
    send: (message) =>
      responses.push(pb.WatchResponse.decode(joinUnspooled([message].flat()))) === 1 || reads,
  });
  stream.handle(
    pb.WatchRequest.create({ createRequest: pb.WatchCreateRequest.create({ ...ALL, prevKv }) }),
  );
  return {
    stream,
    responses,
    events: () => responses.flatMap(({ events }) => events).map((bytes) => pb.Event.decode(bytes)),
  };
}

describe('WATCH-I15: a large delete of watched keys', () => {
  for (const kind of ['deleteRange', 'leaseRevoke'] as const) {
    it(`${kind} -> no write waits for the values, and no compaction cancels the watcher`, async () => {
      const { sim, write } = await start();
      const [plain, full] = [watch(sim, false), watch(sim, true)];
      const resume = hangReads(sim);
      await write(kind, kind === 'leaseRevoke' ? { ID: 1n } : pb.DeleteRangeRequest.create(ALL));
      for (let times = 0; times < 3; times++)
        await write('put', pb.PutRequest.create({ key: keyOf(0) }));
      await write('compaction', { revision: 7, physical: false });
      full.stream.handle(pb.WatchRequest.create({ progressRequest: {} }));
      await sim.pass(300);
      assert.deepEqual([plain.events().length, full.responses.length], [KEYS + 3, 1]);

      sim.scheduler.after(500, resume);
      await sim.settled(sim.member.catchUp.untilDelivered(sim.scheduler, 2000));
      assert.equal(full.events().length, KEYS + 3, 'before a stop');
      await sim.settled(sim.member.store.compactionsSettled());
      assert.deepEqual(
        full.events().map(({ kv }) => kv),
        plain.events().map(({ kv }) => kv),
      );
      assert.equal(full.events().filter(({ prevKv }) => prevKv !== undefined).length, KEYS + 2);
      const last = full.responses.at(-1);
      assert.deepEqual([last?.watchId, last?.header?.revision], [-1n, 7], 'the progress response');
      sim.checkInvariants();
    });
  }

  it('another watcher fills the stream meanwhile -> all events arrive, and the watcher stays', async () => {
    const { sim, write } = await start();
    const { stream, events } = watch(sim, true, false);
    const resume = hangReads(sim);
    await write('leaseRevoke', { ID: 1n });
    const key = fromLatin1('x');
    stream.handle(pb.WatchRequest.create({ createRequest: pb.WatchCreateRequest.create({ key }) }));
    assert.ok(stream.isFull);
    for (let times = 0; times < 3; times++) await write('put', pb.PutRequest.create({ key }));
    await write('compaction', { revision: 7, physical: false });
    resume();
    await sim.settled(sim.member.store.compactionsSettled());
    stream.drained();
    assert.equal(events().filter(({ prevKv }) => prevKv !== undefined).length, KEYS);
    assert.equal([...stream.watchers][0]?.state, 'synced');
  });

  it('the client does not read -> the compaction completes', async () => {
    const { sim, write } = await start();
    watch(sim, true, false);
    const resume = hangReads(sim);
    await write('leaseRevoke', { ID: 1n });
    for (let times = 0; times < 3; times++)
      await write('put', pb.PutRequest.create({ key: keyOf(0), value: new Uint8Array(1_400_000) }));
    await write('compaction', { revision: 7, physical: false });
    resume();
    await sim.settled(sim.member.store.compactionsSettled());
    assert.equal(sim.member.hub.counts().slowWatchers, 1);
  });
});

describe('values on the disk', () => {
  it('MVCC-I12: writes that get a past revision -> their values are read together', async (t) => {
    const { sim } = await start(1 << 20);
    const { mock } = t.mock.method(sim.backend, 'getMany');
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
    assert.deepEqual(
      mock.calls.map((call) => call.arguments[1].length),
      [1, 19],
    );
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
