import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { readRevisionKey } from '../../../../src/mvcc/backend/revision-key.ts';
import { KeyIndex } from '../../../../src/mvcc/index.ts';
import {
  NAME_BYTES_MAX,
  noUsage,
  type Usage,
  usedBytes,
  walkUsage,
} from '../../../../src/mvcc/usage/key-usage.ts';
import { KeyValue } from '../../../../src/pb/index.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { StoreHarness, turn, VALUE_BYTES_TINY } from '../../../support/core/mvcc/store-harness.ts';

async function walked({ store }: StoreHarness) {
  const found = new Map<string, Usage>();
  let previous = '';
  const isWhole = await store.walkUsage((key, usage, _isKey, same = 0) => {
    assert.ok(previous.startsWith(latin1(key).slice(0, same)));
    found.set((previous = latin1(key)), usage);
  });
  assert.ok(isWhole);
  return found;
}

/** From the rows in the backend, without the index. */
async function scanned({ now }: StoreHarness) {
  await now.buffer.flush();
  const found = new Map<string, Usage>();
  const cursor = now.backend.scanKeys();
  for (let rows = await cursor.next(100); rows.length > 0; rows = await cursor.next(100)) {
    for (const row of rows) {
      const key = latin1(KeyValue.decode(row.value).key);
      const before = found.get(key) ?? noUsage();
      const bytes = row.key.length + row.value.length;
      const keys = Number(!readRevisionKey(row.key).tombstone);
      found.set(key, {
        keys,
        liveBytes: keys * bytes,
        historyRevisions: before.historyRevisions + before.keys + 1 - keys,
        historyBytes: usedBytes(before) + (1 - keys) * bytes,
        recentWrites: 0,
      });
    }
  }
  await cursor.close();
  return found;
}

async function filled(keys: number) {
  const harness = await StoreHarness.open();
  for (let i = 0; i < 2 * keys; i++) harness.put(`k${i % keys}`, 'v');
  return harness;
}

describe('key usage', () => {
  it('USAGE-I1 equals a full scan, through deletes, compactions and restarts', async () => {
    const random = new SeededRandom(3);
    const harness = await StoreHarness.open({ valueBytesMax: VALUE_BYTES_TINY });
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 6000; i++) {
        const key = `k/prefix/${i % 2 === 0 ? 3 : random.below(700)}`;
        if (random.below(5) === 0) harness.delete(key);
        else harness.put(key, 'v'.repeat(random.below(300)));
      }
      harness.compact(harness.store.currentRevision - 1 - round * 1700);
      await harness.store.compactionsSettled();
      if (round === 2) await harness.restart();
      assert.deepEqual(await walked(harness), await scanned(harness));
    }
    await harness.close();
  });

  it('USAGE-I1 writes during the walk do not change its result', async () => {
    const harness = await filled(5000);
    const expected = await scanned(harness);
    const walk = walked(harness);
    harness.delete('k', 'l');
    harness.put('z', 'new');
    assert.deepEqual(await walk, expected);
    harness.compact(harness.store.currentRevision);
    await harness.store.compactionsSettled();
    assert.deepEqual([...(await walked(harness)).keys()], ['z']);
    await harness.close();
  });

  it('USAGE-I3 compactions overtake the walk, which still counts each live key once', async () => {
    const harness = await filled(20_000);
    const { store } = harness;
    const walk = { isRunning: true };
    const result = walked(harness).finally(() => (walk.isRunning = false));
    // The last key in byte order loses the rows that it had when the walk began.
    while (walk.isRunning) {
      harness.put('k9999', 'new');
      harness.compact(store.currentRevision);
      await turn();
    }
    const found = await result;
    assert.equal([...found.values()].filter(({ keys }) => keys === 1).length, 20_000);
    assert.equal(found.get('k0')?.historyRevisions, 1);
    assert.equal(found.get('k9998')?.historyRevisions, 0);
    await harness.close();
  });

  it('one long history -> many steps, which lose no change of a txn', () => {
    const [index, key] = [new KeyIndex(), Buffer.from('k')];
    for (let i = 0; i < 90_000; i++)
      index.setRowBytes(index.put(key, 1 + Math.floor(i / 3), i % 3), 3);
    const scope = { prefix: key, revision: 30_000, recent: { after: 10, last: 20 } };
    const found: Usage[] = [];
    assert.ok([...walkUsage(index, scope, (_, usage) => found.push(usage))].length > 40);
    assert.deepEqual(found, [
      {
        keys: 1,
        liveBytes: 20,
        historyRevisions: 89_999,
        historyBytes: 20 * 89_999,
        recentWrites: 30,
      },
    ]);
  });

  it('an old value keeps its size up to 64 MiB, and within 64 bytes above', () => {
    const [index, key] = [new KeyIndex(), Buffer.from('k')];
    for (const [main, bytes] of [2 ** 31 + 63, 2 ** 26, 2 ** 26 - 1, 0].entries())
      index.setRowBytes(index.put(key, main + 1, 0), bytes);
    const sizes: number[] = [];
    index.everyRevision(index.find(key), 3, (_main, _isTombstone, bytes) => sizes.push(bytes) > 0);
    assert.deepEqual(sizes, [2 ** 26 - 1, 2 ** 26, 2 ** 31]);
  });

  it('a long key -> its start, as a prefix; under that prefix, the key', async () => {
    const harness = await StoreHarness.open();
    harness.put('k'.repeat(1500), '');
    const found: unknown[] = [];
    for (const length of [0, NAME_BYTES_MAX])
      await harness.store.walkUsage((name, _, isKey) => found.push(name.length, isKey), {
        prefix: Buffer.alloc(length, 'k'),
      });
    assert.deepEqual(found, [NAME_BYTES_MAX, false, 1500, true]);
    await harness.close();
  });

  it('the caller is cancelled, or the store closes -> the walk stops', async () => {
    const harness = await filled(1000);
    const caller = { cancelled: false };
    assert.equal(await harness.store.walkUsage(() => (caller.cancelled = true), {}, caller), false);
    let isWhole: boolean | undefined;
    void harness.store.walkUsage(() => undefined).then((result) => (isWhole = result));
    await harness.store.close();
    assert.equal(isWhole, false);
    await harness.now.backend.close();
  });
});
