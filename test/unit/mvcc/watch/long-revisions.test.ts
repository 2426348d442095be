/** Catch-up over a revision with more changes than one turn may handle. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { LONG_REVISION_ROWS } from '../../../../src/mvcc/ports.ts';
import { SMALL_PASS_BYTES_MAX } from '../../../../src/mvcc/watch/catch-up.ts';
import { JOINED_BYTES_MAX } from '../../../../src/mvcc/watch/encoded-events.ts';
import { STEP_EVENTS_MAX } from '../../../../src/mvcc/watch/event-batches.ts';
import { FilterType, KeyValue, PutRequest, RequestOp } from '../../../../src/pb/index.ts';
import { StoreHarness, turn } from '../../../support/core/mvcc/store-harness.ts';
import { WatchBench } from '../../../support/core/watch/watch-bench.ts';
import { fakeSpools, readMessage } from '../../../support/fakes/fake-spool.ts';

const ALL = { key: 'k', rangeEnd: 'l' };
const keysOf = (length: number): string[] => Array.from({ length }, (_, at) => `k${at}`);

/** Runs one pass, which may also wait for its spool. */
async function runPass(bench: WatchBench): Promise<void> {
  let isDone = false;
  void bench.hub.catchUp().then(() => (isDone = true));
  while (!isDone) await Promise.all([bench.resolveReads(), turn()]);
}

describe('watch catch-up: a long revision', () => {
  const KEYS = keysOf(LONG_REVISION_ROWS + 1);

  it('WATCH-I12: takes several turns, and each watcher gets it in one response', async () => {
    const bench = new WatchBench();
    bench.commit(...KEYS.map((key) => ({ key, value: 'v' })));
    bench.commit(...KEYS.map((key) => ({ key })));
    const [withPrev, filtered, cancelled] = [bench.client(), bench.client(), bench.client()];
    filtered.create({ ...ALL, startRevision: 2, filters: [FilterType.NODELETE] });
    withPrev.create({ ...ALL, startRevision: 3, prevKv: true });
    cancelled.create({ ...ALL, startRevision: 2 });
    const pass = bench.hub.catchUp();
    cancelled.cancel(0n);
    for (const client of [withPrev, filtered, cancelled]) client.take();
    bench.put('k', 'meanwhile');
    let turns = 0;
    for (; bench.readsWaiting > 0; turns++) await bench.store.resolveReads();
    await pass;
    assert.ok(turns > (2 * KEYS.length) / STEP_EVENTS_MAX, `${turns} turns`);
    await bench.catchUp();
    const events = [withPrev, filtered, cancelled].map((client) =>
      client.take().map((response) => response.events),
    );
    assert.deepEqual(events, [
      [KEYS.map((key) => `delete ${key} @3 was v`), ['put k=meanwhile @4']],
      [KEYS.map((key) => `put ${key}=v @2`), ['put k=meanwhile @4']],
      [],
    ]);
  });

  it('WATCH-I12: is not copied for its watchers, whole or in fragments', async () => {
    const bench = new WatchBench(100_000);
    const value = 'v'.repeat(JOINED_BYTES_MAX / LONG_REVISION_ROWS);
    bench.commit(...KEYS.map((key) => ({ key, value })));
    const [whole, fragmented] = [bench.client(), bench.client()];
    for (const watchId of [1n, 300n]) whole.create({ ...ALL, startRevision: 2, watchId });
    fragmented.create({ ...ALL, startRevision: 2, fragment: true });
    for (const client of [whole, fragmented]) client.take();
    const pass = bench.hub.catchUp();
    while (bench.readsWaiting > 0) await bench.store.resolveReads();
    await pass;

    const buffersOf = ({ sink }: typeof whole) =>
      new Set(
        sink.chunked.flatMap((chunks) =>
          chunks.slice(1).map((chunk) => (chunk as Uint8Array).buffer),
        ),
      );
    assert.equal(whole.sink.chunked.length, 2);
    assert.equal(new Set([...buffersOf(whole), ...buffersOf(fragmented)]).size, 5);
    const events = KEYS.map((key) => `put ${key}=${value} @2`);
    assert.deepEqual(
      whole.take(),
      [1, 300].map((id) => ({ id, revision: 2, events })),
    );

    const sizes = fragmented.sink.responses.map(({ length }) => length);
    assert.ok(
      sizes.slice(0, -1).every((size) => size > 99_000 && size < 100_000),
      sizes.join(),
    );
    const fragments = fragmented.take();
    assert.deepEqual(
      fragments.flatMap((fragment) => fragment.events),
      events,
    );
    assert.equal(
      fragments.findIndex(({ fragment }) => fragment !== true),
      fragments.length - 1,
    );
  });

  it('WATCH-I12: compacted while it is read -> its watcher gets no part of it', async () => {
    const bench = new WatchBench();
    bench.commit(...keysOf(3 * LONG_REVISION_ROWS).map((key) => ({ key, value: 'v' })));
    bench.put('k', 'later');
    const [early, late] = [bench.client(), bench.client()];
    early.create({ ...ALL, startRevision: 2 });
    late.create({ ...ALL, startRevision: 3 });
    for (const client of [early, late]) client.take();
    const pass = bench.hub.catchUp();
    await bench.store.resolveReads();
    bench.compact(3);
    while (bench.readsWaiting > 0) await bench.store.resolveReads();
    await pass;
    await bench.catchUp();
    assert.deepEqual(early.take(), [{ id: 0, revision: 0, canceled: true, compactRevision: 3 }]);
    assert.deepEqual(late.take(), [{ id: 0, revision: 3, events: ['put k=later @3'] }]);
  });

  for (const isStaged of [true, false]) {
    const when = isStaged ? 'at its commit' : 'in a catch-up';
    it(`FLOW-I7: is spooled ${when} with the same bytes, unless the sink decodes it`, async () => {
      const bench = new WatchBench(100_000);
      const { files, spool } = fakeSpools({ memoryBytesMax: 200_000 });
      bench.responses.spool = spool;
      const [spooled, plain] = [bench.client(), bench.client()];
      plain.sink.readsEvents = true;
      const kv = new Uint8Array(KeyValue.encode(KeyValue.create({ value: new Uint8Array(100) })));
      if (!isStaged) bench.commit(...KEYS.map((key) => ({ key, value: 'v'.repeat(100) })));
      for (const client of [spooled, plain]) {
        for (const fragment of [false, true]) client.create({ ...ALL, startRevision: 2, fragment });
        client.take();
      }
      if (isStaged) {
        const changes = KEYS.map(
          (key) => ({ type: 'put', key: fromLatin1(key), kv, prevKv: undefined }) as const,
        );
        bench.hub.stage(2, changes.slice(0, 3000));
        bench.hub.committed(2, changes.slice(3000));
      } else await runPass(bench);
      assert.deepEqual([files.length, plain.sink.spooled.length], [1, 0]);
      assert.ok(plain.sink.responses.length > 5);
      assert.deepEqual(
        await Promise.all(spooled.sink.spooled.map(readMessage)),
        plain.sink.responses,
      );
    });

    it(`FLOW-I7: its file is closed ${when} if no stream takes it`, async () => {
      const bench = new WatchBench();
      const { files, spool } = fakeSpools();
      bench.responses.spool = spool;
      if (!isStaged) bench.commit(...KEYS.map((key) => ({ key, value: 'v' })));
      const client = bench.client();
      client.create({ ...ALL, startRevision: 2 });
      const kv = KeyValue.encode(KeyValue.create({ key: fromLatin1('k') }));
      if (isStaged)
        bench.hub.stage(2, [{ type: 'put', key: fromLatin1('k'), kv, prevKv: undefined }]);
      const pass = runPass(bench);
      client.stream.close();
      if (isStaged) bench.hub.committed(2, []);
      await pass;
      assert.deepEqual([files.length, files[0]?.isClosed], [1, true]);
    });
  }

  for (const [what, watchersOfKey, memoryBytesMax] of [
    ['with a watcher for each key', 1, Infinity],
    ['that is spooled', 3, 0],
  ] as const) {
    it(`WATCH-I12: one ${what} is read once for all watchers of a stream`, async () => {
      const bench = new WatchBench();
      bench.responses.hasRoomFor = () => false;
      bench.responses.spool = fakeSpools({ memoryBytesMax }).spool;
      const keys = keysOf(4);
      bench.commit(...keys.map((key) => ({ key, value: 'v'.repeat(SMALL_PASS_BYTES_MAX) })));
      const client = bench.client();
      for (let count = 0; count < watchersOfKey; count++)
        for (const key of keys) client.create({ key, startRevision: 2 });
      client.take();
      client.sink.capacity = 1;
      await runPass(bench);
      const { responses, spooled } = client.sink;
      assert.equal(responses.length + spooled.length, watchersOfKey * keys.length);
    });
  }

  it('WATCH-I8: many rows in shorter revisions -> one turn', () => {
    const bench = new WatchBench();
    for (const value of 'ab') bench.commit(...KEYS.slice(2).map((key) => ({ key, value })));
    const client = bench.client();
    client.create({ ...ALL, startRevision: 2 });
    void bench.hub.catchUp();
    assert.equal(client.take().at(-1)?.events?.length, 2 * (LONG_REVISION_ROWS - 1));
  });
});

describe('history: a long revision', () => {
  for (const isFlushed of [false, true]) {
    it(`is read in parts from ${isFlushed ? 'the disk' : 'memory'}`, async () => {
      const buffer = { backendBatchLimit: 1e6, batchBytesMax: 1e9, keptBytesMax: 0 };
      const harness = await StoreHarness.open({ buffer });
      const { store } = harness.now;
      const keys = keysOf(LONG_REVISION_ROWS + 2);
      const success = keys.map((key) =>
        RequestOp.create({ requestPut: PutRequest.create({ key: fromLatin1(key) }) }),
      );
      harness.put('before', 'v');
      harness.txn({ success });
      harness.put('after', 'v');
      if (isFlushed) await harness.now.buffer.flush();
      assert.equal(harness.now.buffer.memoryFrom, isFlushed ? 5 : 2);
      const parts = [
        await store.changes(2, 4, Infinity),
        await store.changes(3, 4, Infinity, LONG_REVISION_ROWS),
      ];
      const all = ['2/0', ...keys.map((_, sub) => `3/${sub}`), '4/0'];
      assert.deepEqual(
        parts.map((rows) => rows.map(({ main, sub }) => `${main}/${sub}`)),
        [all.slice(0, -3), all.slice(-3)],
      );
      await harness.close();
    });
  }
});
