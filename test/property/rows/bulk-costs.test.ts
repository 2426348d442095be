/**
 * Counts what a list and a large delete cost on row files: reads in other threads, and allocated bytes.
 * It is not a unit test, since those share a process, and thus a heap.
 */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { GCProfiler, getHeapStatistics } from 'node:v8';
import { Bucket } from '../../../src/base/ports/backend.ts';
import { PackedBackend } from '../../../src/server/disk-backend/rows/packed-backend.ts';
import { realClock, realScheduler } from '../../../src/server/platform/real-ports.ts';
import { MemoryBackend } from '../../sim/memory-backend.ts';
import { MemoryFileSystem } from '../../sim/memory-file-system.ts';
import { deleteOf, rangeOf } from '../../support/core/mvcc/requests.ts';
import { StoreHarness, VALUE_BYTES_TINY } from '../../support/core/mvcc/store-harness.ts';

const KEYS = 8000;
const VALUE = 'v'.repeat(2500);

function fillScattered(harness: StoreHarness): void {
  for (let at = 0; at < KEYS; at++) harness.put(`k${10_000 + ((at * 7919) % KEYS)}`, VALUE);
}

/** A store whose values are all in its cache, or else all on the disk. */
async function filled(t: TestContext, isCached: boolean) {
  const harness = await StoreHarness.open({
    // Long values fill only a quarter of a cache that is at its lowest limit.
    valueBytesMax: isCached ? 5 * KEYS * VALUE.length : VALUE_BYTES_TINY,
    buffer: { backendBatchLimit: 10_000, batchBytesMax: 1 << 30, keptBytesMax: 0 },
  });
  t.after(() => harness.close());
  fillScattered(harness);
  const { backend, buffer } = harness.now;
  await buffer.flush();

  const files = new MemoryFileSystem();
  files.makeDirectory('/kv');
  const disk = { background: files.background, remove: () => undefined };
  const entries = Object.assign(await MemoryBackend.open(), { tryVisitAll: async () => false });
  const ports = {
    entries: entries as never,
    machine: { disk, clock: realClock, scheduler: realScheduler },
  };
  const packed = await PackedBackend.load('/kv', ports, { freeBytes: () => 2 ** 40 });
  t.after(() => packed.close());
  const [batch, cursor] = [packed.batch(), backend.scan({ bucket: Bucket.key })];
  for (const { key, value } of await cursor.next(KEYS)) batch.put(Bucket.key, key, value);
  await batch.commit();
  const counts = { fetches: 0 };
  backend.visitRows = (keys, visit) => {
    counts.fetches++;
    return packed.visitRows(keys, visit);
  };
  return { harness, counts };
}

/** The bytes that `work` allocates on V8's heap, for each key. */
async function heapBytesPerKey(work: () => unknown): Promise<number> {
  const profiler = new GCProfiler();
  profiler.start();
  const before = getHeapStatistics().used_heap_size;
  await work();
  const after = getHeapStatistics().used_heap_size;
  const freed = profiler
    .stop()
    .statistics.map(
      ({ beforeGC, afterGC }) =>
        beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize,
    );
  return freed.reduce((sum, bytes) => sum + bytes, after - before) / KEYS;
}

const WORK = {
  'a list': (harness: StoreHarness) => harness.store.range(rangeOf('k', 'l')),
  'a delete of watched keys': (harness: StoreHarness) =>
    harness.applyFetching({ deleteRange: deleteOf('k', 'l') }),
};

// About 1.5 times what they take before V8 has optimized them, including the garbage of the fakes.
for (const [name, heapBytesMax] of [
  ['a list', 1500],
  ['a delete of watched keys', 4500],
] as const) {
  it(`MVCC-I12: ${name} in the cache -> no handoff to a thread, and little garbage`, async (t) => {
    const { harness, counts } = await filled(t, true);
    const bytes = await heapBytesPerKey(() => WORK[name](harness));
    assert.equal(counts.fetches, 0);
    assert.ok(bytes < heapBytesMax, `${bytes} bytes for each key`);
  });

  it(`MVCC-I12: ${name} on the disk -> one fetch for each slice`, async (t) => {
    const { harness, counts } = await filled(t, false);
    await WORK[name](harness);
    // 20 MB in slices of 1 MiB. A delete's slices also end after each 1,024 keys.
    assert.ok(counts.fetches >= 19 && counts.fetches <= 24, `${counts.fetches} fetches`);
  });
}
