import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SKIP_STEPS_MAX } from '../../../src/mvcc/history-reader.ts';
import type { HistoryRow } from '../../../src/mvcc/ports.ts';
import { b, deleteOp, ok, putOp, texts, txnOf } from '../../support/core/mvcc/requests.ts';
import { StoreHarness, VALUE_BYTES_TINY } from '../../support/core/mvcc/store-harness.ts';

/** A store that retains no flushed rows in memory. */
function forgetful(): Promise<StoreHarness> {
  return StoreHarness.open({
    valueBytesMax: VALUE_BYTES_TINY,
    buffer: { backendBatchLimit: 1000, batchBytesMax: 1 << 20, keptBytesMax: 1 },
  });
}

function summaries(rows: readonly HistoryRow[]): string[] {
  return rows.map(
    ({ main, sub, tombstone, kv }) =>
      `${main}/${sub}${tombstone ? ' -' : ' '}${texts([kv]).join()}`,
  );
}

describe('history: unchangedUntil', () => {
  for (const what of ['keys', 'revisions']) {
    it(`more than SKIP_STEPS_MAX ${what} -> nothing is skipped`, async () => {
      const harness = await forgetful();
      const span = { start: b('k'), end: b('l') };
      harness.put('other', 'v');
      for (let at = 0; at < SKIP_STEPS_MAX; at++) harness.put(what === 'keys' ? `k${at}` : 'k', '');
      assert.equal(harness.store.unchangedUntil(span, 2), 3);
      harness.put('k', '');
      assert.equal(harness.store.unchangedUntil(span, 2), 2);
      await harness.close();
    });
  }
});

describe('history: changes', () => {
  it('in memory -> synchronous, and cut only between revisions', async () => {
    const harness = await forgetful();
    harness.put('a', '1');
    ok(harness.txn(txnOf([putOp('b', '2'), deleteOp('a')])));
    harness.put('c', '3');
    const all = harness.store.changes(2, 4, 1000);
    assert.ok(!(all instanceof Promise));
    assert.deepEqual(summaries(all), ['2/0 a=1', '3/0 b=2', '3/1 -a', '4/0 c=3']);
    const firstBytes = all[0]?.kv.length ?? 0;
    const cut = harness.store.changes(2, 4, firstBytes + 1);
    assert.ok(!(cut instanceof Promise));
    assert.deepEqual(summaries(cut), ['2/0 a=1', '3/0 b=2', '3/1 -a']);
    assert.deepEqual(summaries(await harness.store.changes(2, 4, firstBytes)), ['2/0 a=1']);
    assert.deepEqual(harness.store.changes(5, 4, 10), []);
    await harness.close();
  });

  it('a read from disk -> later rows are retained in memory again', async () => {
    const harness = await StoreHarness.open({
      buffer: { backendBatchLimit: 1000, batchBytesMax: 1 << 20, keptBytesMax: 30_000 },
    });
    const isReadFromMemory = async (valueBytes: number): Promise<boolean> => {
      harness.put('a', 'x'.repeat(valueBytes));
      await harness.now.buffer.flush();
      const revision = harness.store.currentRevision;
      const rows = harness.store.changes(revision, revision, 1 << 20);
      assert.equal((await rows).length, 1);
      return !(rows instanceof Promise);
    };
    assert.equal(await isReadFromMemory(40_000), false);
    assert.equal(await isReadFromMemory(10), true);
    await harness.close();
  });

  it('partly on disk -> returns all changes, despite concurrent flushes', async () => {
    const harness = await forgetful();
    const { buffer } = harness.now;
    for (let i = 0; i < 300; i++) harness.put('a', `${i}`);
    await buffer.flush();
    for (let i = 0; i < 300; i++) harness.put('b', `${i}`);
    const result = harness.store.changes(2, 601, 1 << 20);
    assert.ok(result instanceof Promise);
    const flushed = buffer.flush();
    for (let i = 0; i < 10; i++) harness.put('c', `${i}`);
    const rows = await result;
    await flushed;
    assert.deepEqual(
      rows.map(({ main }) => main),
      Array.from({ length: 600 }, (_, i) => i + 2),
    );
    const bytes = rows.slice(98, 348).reduce((sum, { kv }) => sum + kv.length, 0);
    const cut = await harness.store.changes(100, 601, bytes);
    assert.deepEqual(
      cut.map(({ main }) => main),
      Array.from({ length: 250 }, (_, i) => i + 100),
    );
    await harness.close();
  });
});

describe('history: lost rows', () => {
  for (const lost of [2, 3, 4]) {
    it(`revision ${lost} is not on disk -> BACKEND_CORRUPT instead of a gap`, async () => {
      const harness = await forgetful();
      const { buffer } = harness.now;
      for (let i = 0; i < 4; i++) {
        harness.put('a', `${i}`);
        await buffer.flush();
      }
      buffer.removeRevision({ main: lost, sub: 0, tombstone: false });
      await buffer.flush();
      await assert.rejects(async () => harness.store.changes(2, 4, 1000), {
        code: 'BACKEND_CORRUPT',
        message: new RegExp(`revision ${lost} is missing`),
      });
      assert.equal(harness.fatal.splice(0).length, 1);
      await harness.close();
    });
  }
});

describe('history: close', () => {
  it('the store is closed during a read -> close waits, and the read completes', async () => {
    const harness = await forgetful();
    for (let i = 0; i < 300; i++) harness.put('a', `${i}`);
    await harness.now.buffer.flush();
    const results: string[] = [];
    const { store } = harness;
    const changes = Promise.resolve(store.changes(2, 301, 1 << 20));
    const values = Promise.resolve(store.valuesAt([{ key: b('a'), revision: 9 }]));
    void changes.then((rows) => results.push(`${rows.length} rows`));
    void values.then(([value]) => results.push(value === undefined ? 'none' : 'a value'));
    await store.close();
    assert.deepEqual(results.sort(), ['300 rows', 'a value']);
    await harness.close();
  });
});

describe('history: values', () => {
  const lookup = (key: string, revision: number) => ({ key: b(key), revision });

  it('in memory -> synchronous; undefined before the key was created or after it was deleted', async () => {
    const harness = await forgetful();
    harness.put('a', '1');
    harness.put('a', '2');
    harness.delete('a');
    const values = harness.store.valuesAt([1, 2, 3, 4].map((revision) => lookup('a', revision)));
    assert.ok(!(values instanceof Promise));
    assert.deepEqual(
      values.map((value) => value && texts([value])),
      [undefined, ['a=1'], ['a=2'], undefined],
    );
    await harness.close();
  });

  it('on disk -> the same values, in request order', async () => {
    const harness = await forgetful();
    for (let i = 0; i < 9; i++) harness.put('a', `${i}`);
    await harness.now.buffer.flush();
    harness.put('b', 'new');
    const asked = [
      lookup('b', 11),
      lookup('a', 3),
      lookup('no', 5),
      lookup('a', 2),
      lookup('a', 11),
    ];
    const result = harness.store.valuesAt(asked);
    assert.ok(result instanceof Promise);
    const values = (await result).map((value) => value && texts([value]));
    assert.deepEqual(values, [['b=new'], ['a=1'], undefined, ['a=0'], ['a=8']]);
    await harness.close();
  });

  it('below the compact revision -> undefined', async () => {
    const harness = await forgetful();
    for (let i = 0; i < 4; i++) harness.put('a', `${i}`);
    ok(harness.compact(4));
    const values = await harness.store.valuesAt([lookup('a', 3), lookup('a', 4)]);
    assert.deepEqual(
      values.map((value) => value && texts([value])),
      [undefined, ['a=2']],
    );
    await harness.close();
  });
});
