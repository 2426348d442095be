/** A store whose compactions skip stretches of rows, compared with one that reads every row. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import * as fc from 'fast-check';
import { type BackendCursor, Bucket, type ScanOptions } from '../../../src/base/ports/backend.ts';
import { KvHash } from '../../../src/mvcc/hash/kv-hash.ts';
import { deleteOp, ok, putOp } from '../../support/core/mvcc/requests.ts';
import { StoreHarness } from '../../support/core/mvcc/store-harness.ts';

const SEED = Number(process.env['SEED'] ?? 20_260_101);

type Command =
  | { readonly puts: readonly string[] }
  | { readonly delete: string }
  /** Deletes all keys from this one on, and puts it again, in one revision. */
  | { readonly recreate: string }
  | { readonly compactBack: number; readonly isAwaited: boolean }
  | 'restart';

const key = fc.nat(30).map((n) => `k${n}`);
const command: fc.Arbitrary<Command> = fc.oneof(
  { weight: 30, arbitrary: fc.record({ puts: fc.uniqueArray(key, { maxLength: 3 }) }) },
  { weight: 8, arbitrary: fc.record({ delete: key }) },
  { weight: 2, arbitrary: fc.record({ recreate: key }) },
  { weight: 15, arbitrary: fc.record({ compactBack: fc.nat(3), isAwaited: fc.boolean() }) },
  { weight: 1, arbitrary: fc.constant('restart' as const) },
);

/** Returns all that can be seen of the compactions. */
async function run(commands: readonly Command[], compactionBatchLimit: number): Promise<unknown[]> {
  const seen: unknown[] = [];
  const harness = await StoreHarness.open({
    store: { compactionBatchLimit, sliceKeysMax: 8 },
    compactionObserver: {
      began: () => undefined,
      slice: (_part, work) => work(),
      ended: (compaction) => seen.push(compaction),
    },
  });
  const settle = async (): Promise<void> => {
    const { store, backend } = harness.now;
    await store.compactionsSettled();
    const rows = await backend.scan({ bucket: Bucket.key }).next(10_000);
    seen.push([...store.compactionHashes], store.rowBytes, rows);
  };
  for (const [at, step] of commands.entries()) {
    if (step === 'restart') {
      await settle();
      await harness.restart();
    } else if ('puts' in step) {
      ok(harness.txn({ success: step.puts.map((name) => putOp(name, `${at}`)) }));
    } else if ('delete' in step) harness.delete(step.delete);
    else if ('recreate' in step) {
      ok(harness.txn({ success: [deleteOp(step.recreate, '\0'), putOp(step.recreate)] }));
    } else {
      harness.compact(harness.store.currentRevision - step.compactBack);
      if (step.isAwaited) await settle();
    }
  }
  await settle();
  await harness.close();
  return seen;
}

/** Compacts all history, and returns how many rows that has read. */
async function rowsRead(t: TestContext, harness: StoreHarness): Promise<number> {
  const revision = harness.store.currentRevision;
  const scanned = ok(await harness.store.scanHashKv(revision));
  const added = t.mock.method(KvHash.prototype, 'add');
  ok(harness.compact(revision));
  await harness.store.compactionsSettled();
  const rows = added.mock.callCount();
  added.mock.restore();
  assert.equal(harness.store.compactionHashes.at(-1)?.hash, scanned.hash);
  return rows;
}

describe('MVCC-I14: compactions that skip rows', () => {
  it('random writes, compactions and restarts -> the same hashes and rows', async (t) => {
    const skipped = t.mock.method(KvHash.prototype, 'addLive');
    const commands = fc.array(command, { minLength: 30, maxLength: 90, size: 'max' });
    await fc.assert(
      fc.property(commands, fc.integer({ min: 1, max: 4 }), async (steps, batchLimit) => {
        const skippedBefore = skipped.mock.callCount();
        const expected = await run(steps, 1000);
        assert.equal(skipped.mock.callCount(), skippedBefore);
        assert.deepEqual(await run(steps, batchLimit), expected);
      }),
      { seed: SEED, numRuns: 100 },
    );
    assert.ok(skipped.mock.callCount() > 500);
  });

  it('HashKV reads only the rows of which no CRC is remembered; a scan reads all, with the same result', async (t) => {
    const harness = await StoreHarness.open();
    const { store, backend } = harness.now;
    const scan = backend.scan.bind(backend);
    let rows = 0;
    t.mock.method(backend, 'scan', (options: ScanOptions): BackendCursor => {
      const cursor = scan(options);
      const next = async (count: number) => {
        const found = await cursor.next(count);
        rows += found.length;
        return found;
      };
      return { next, close: () => cursor.close() };
    });
    const rowsHashed = async (revision = 0): Promise<number[]> => {
      rows = 0;
      const { hash } = ok(await store.hashKv(revision));
      const remembering = rows;
      assert.equal(hash, ok(await store.scanHashKv(revision)).hash);
      return [remembering, rows - remembering];
    };
    // Four make a stretch.
    const value = 'v'.repeat(33_000);
    for (let n = 0; n < 40; n++) harness.put(`k${n}`, value);
    assert.deepEqual(await rowsHashed(), [40, 40]);
    harness.put('k20', value);
    assert.deepEqual(await rowsHashed(), [1, 41]);
    assert.deepEqual(await rowsHashed(11), [10, 10]);
    ok(harness.compact(store.currentRevision));
    await store.compactionsSettled();
    assert.deepEqual(await rowsHashed(), [0, 40]);
    harness.delete('k9');
    assert.deepEqual(await rowsHashed(), [4 + 1, 41]);
    assert.deepEqual(await rowsHashed(), [4, 41]);
    await harness.close();
  });

  it('with long values, a compaction reads only new rows and ranges with obsolete rows, but all rows after a restart', async (t) => {
    const harness = await StoreHarness.open();
    // Four make a stretch.
    const value = 'v'.repeat(33_000);
    for (let n = 0; n < 40; n++) harness.put(`k${n}`, value);
    assert.equal(await rowsRead(t, harness), 40);
    harness.put('new', value);
    assert.equal(await rowsRead(t, harness), 1);
    harness.put('k9', value);
    assert.equal(await rowsRead(t, harness), 4 + 1);
    await harness.restart();
    harness.put('newer', value);
    assert.equal(await rowsRead(t, harness), 42);
    await harness.close();
  });
});
