import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RANGES_MAX } from '../../../../src/mvcc/range/range-budget.ts';
import type { RangePart } from '../../../../src/mvcc/range/range-query.ts';
import {
  LONG_QUEUE_RANGES,
  QUANTUM_SLICES,
  TURN_SLICES_MAX,
} from '../../../../src/mvcc/slice-runner.ts';
import { SLICE_BYTES_MAX } from '../../../../src/mvcc/slice-size.ts';
import { SLICE_KEYS_MAX } from '../../../../src/mvcc/store-ports.ts';
import { KeyValue, type RangeRequest, SortOrder, SortTarget } from '../../../../src/pb/index.ts';
import { b, codeOf, ok, rangeOf, rowsOf } from '../../../support/core/mvcc/requests.ts';
import {
  type HarnessOptions,
  StoreHarness,
  turn,
  VALUE_BYTES_TINY,
} from '../../../support/core/mvcc/store-harness.ts';

const VALUE = 'v'.repeat(100);

/** A store with `count` keys on disk, few of them in memory. */
async function onDisk(count: number, options: HarnessOptions = {}): Promise<StoreHarness> {
  const harness = await StoreHarness.open({ valueBytesMax: VALUE_BYTES_TINY, ...options });
  for (let i = 0; i < count; i++) harness.put(key(i), VALUE);
  await harness.now.buffer.flush();
  await harness.restart();
  return harness;
}

function key(i: number): string {
  return `k${10_000 + i}`;
}

const ALL = rangeOf('\0', '\0');

describe('range in slices', () => {
  it('in memory and within one slice -> synchronous; more than a slice -> several turns', async () => {
    const harness = await StoreHarness.open({ valueBytesMax: 1 << 20 });
    for (let i = 0; i < SLICE_KEYS_MAX; i++) harness.put(key(i), '');
    const atOnce = harness.store.range(ALL);
    assert.ok(!(atOnce instanceof Promise));
    assert.equal(ok(atOnce).kvs.length, SLICE_KEYS_MAX);
    harness.put('z', '');
    const inTurns = harness.store.range(ALL);
    assert.ok(inTurns instanceof Promise);
    assert.equal(ok(await inTurns).kvs.length, SLICE_KEYS_MAX + 1);
    await harness.close();
  });

  it('values larger than SLICE_BYTES_MAX -> several turns, and all are returned', async () => {
    const harness = await StoreHarness.open();
    const value = 'v'.repeat(SLICE_BYTES_MAX / 4);
    for (let i = 0; i < 9; i++) harness.put(key(i), value);
    const result = harness.store.range(ALL);
    assert.ok(result instanceof Promise);
    const { kvs, count } = ok(await result);
    assert.deepEqual([kvs.length, count], [9, 9]);
    const before = await harness.store.range(rangeOf('\0', '\0', { revision: 9 }));
    assert.equal(ok(before).kvs.length, 8);
    await harness.close();
  });

  it('keys_only with no value in memory -> synchronous, without a disk read', async () => {
    const harness = await onDisk(100);
    const result = harness.store.range(rangeOf('\0', '\0', { keysOnly: true }));
    assert.ok(!(result instanceof Promise));
    const rows = Array.from({ length: 100 }, (_, i) => {
      const revision = i + 2;
      return { key: b(key(i)), createRevision: revision, modRevision: revision, version: 1 };
    });
    assert.deepEqual(
      ok(result).kvs,
      rows.map((row) => KeyValue.encode(KeyValue.create(row))),
    );
    await harness.close();
  });

  it('writes between the slices -> not seen', async () => {
    const harness = await onDisk(20, { store: { sliceKeysMax: 4 } });
    const { turns, buffer } = harness.now;
    turns.hold();
    const result = harness.store.range(ALL);
    for (let round = 0; turns.waiting > 0 || round < 3; round++) {
      harness.put(key(round), 'new');
      harness.delete(key(19 - round));
      harness.put(`k1000${round}x`, 'new');
      await buffer.flush();
      await turns.step();
    }
    const expected = Array.from({ length: 20 }, (_, i) => `${key(i)}=${VALUE}`);
    const response = ok(await result);
    assert.deepEqual(rowsOf(response), expected);
    assert.deepEqual([response.count, response.header?.revision], [20, 21]);
    await harness.close();
  });

  it('a compaction above its revision waits for it (MVCC-I5)', async () => {
    const harness = await onDisk(12, { store: { sliceKeysMax: 2 } });
    const { turns, index } = harness.now;
    for (let i = 0; i < 12; i++) harness.put(key(i), 'new');
    turns.hold();
    const result = harness.store.range(rangeOf('\0', '\0', { revision: 13 }));
    assert.ok(result instanceof Promise);
    ok(harness.compact(25));
    assert.equal(
      codeOf(harness.store.range(rangeOf(key(0), '', { revision: 13 }))),
      'MVCC_COMPACTED',
    );
    const held = index.heldRevisions;
    let isAnswered = false;
    const rows = result.then((response) => {
      isAnswered = true;
      return rowsOf(response);
    });
    while (!isAnswered) {
      assert.equal(index.heldRevisions, held);
      await turns.step();
    }
    assert.deepEqual(
      await rows,
      Array.from({ length: 12 }, (_, i) => `${key(i)}=${VALUE}`),
    );
    turns.release();
    await harness.store.compactionsSettled();
    assert.equal(index.heldRevisions, 12);
    await harness.close();
  });

  it('a sort of many rows -> in order', async () => {
    const harness = await StoreHarness.open({ valueBytesMax: 1 << 22 });
    for (let i = 0; i < 5000; i++) harness.put(key((i * 7919) % 5000), '');
    const request = rangeOf('\0', '\0', {
      sortTarget: SortTarget.MOD,
      sortOrder: SortOrder.DESCEND,
    });
    const rows = rowsOf(await harness.store.range(request));
    const expected = Array.from({ length: 5000 }, (_, i) => key((i * 7919) % 5000)).reverse();
    assert.deepEqual(rows, expected);
    await harness.close();
  });

  it('a limited range after many deleted keys -> skips them without visiting each', async () => {
    const harness = await StoreHarness.open();
    for (let i = 0; i < 3 * SLICE_KEYS_MAX; i++) harness.put(key(i), '');
    harness.delete('k', '\0');
    harness.put('z', '1');
    const result = harness.store.range(rangeOf('a', '\0', { limit: 1 }));
    assert.ok(!(result instanceof Promise));
    assert.deepEqual(rowsOf(result), ['z=1']);
    await harness.close();
  });
});

describe('a part of a range', () => {
  const first = async (harness: StoreHarness, part: RangePart, revision = 0): Promise<string[]> =>
    rowsOf(await harness.store.range(rangeOf('k', 'l', { revision }), part));
  const keys = (from: number, to: number): string[] =>
    Array.from({ length: to - from }, (_, i) => key(from + i));

  it('returns the first rowsMax rows in key order, at the current or a past revision', async () => {
    const harness = await StoreHarness.open({ valueBytesMax: 1 << 20 });
    for (let i = 0; i < 3 * SLICE_KEYS_MAX; i++) harness.put(key(i), '');
    const { currentRevision } = harness.store;
    harness.delete(key(1));
    const part = { rowsMax: 4, bytesMax: Infinity };
    const now = harness.store.range(rangeOf('k', 'l'), part);
    const before = harness.store.range(rangeOf('k', 'l', { revision: currentRevision }), part);
    assert.ok(!(now instanceof Promise) && !(before instanceof Promise), 'nothing is counted');
    assert.deepEqual(rowsOf(now), [key(0), ...keys(2, 5)]);
    assert.deepEqual(rowsOf(before), keys(0, 4));
    const all = await first(harness, { ...part, rowsMax: 1e9 }, currentRevision);
    assert.deepEqual(all, keys(0, 3 * SLICE_KEYS_MAX));
    await harness.close();
  });

  it('finds a row after more than a slice of keys that do not exist at that revision', async () => {
    const harness = await StoreHarness.open();
    harness.put('kz', '');
    for (let i = 0; i < 2 * SLICE_KEYS_MAX; i++) harness.put(key(i), '');
    assert.deepEqual(await first(harness, { rowsMax: 1, bytesMax: 1 }, 2), ['kz']);
    await harness.close();
  });

  it('bytesMax reached -> ends with that slice', async () => {
    const harness = await StoreHarness.open();
    const value = 'v'.repeat(SLICE_BYTES_MAX / 4);
    for (let i = 0; i < 20; i++) harness.put(key(i), value);
    const rows = async (bytesMax: number): Promise<number> =>
      (await first(harness, { rowsMax: 20, bytesMax })).length;
    assert.deepEqual(
      [await rows(1), await rows(SLICE_BYTES_MAX), await rows(SLICE_BYTES_MAX * 1.5)],
      [4, 4, 8],
    );
    await harness.close();
  });

  it('MVCC-I6: on disk -> no more than a few rows are fetched beyond bytesMax', async () => {
    const harness = await onDisk(200);
    const { backend } = harness.now;
    const getMany = backend.getMany.bind(backend);
    let fetched = 0;
    backend.getMany = (bucket, rows) => {
      fetched += rows.length;
      return getMany(bucket, rows);
    };
    const cached = harness.now.values.values;
    const rows = await first(harness, { rowsMax: 150, bytesMax: 20 * VALUE.length });
    assert.equal(rows.length, cached + fetched);
    assert.ok(fetched > 0 && fetched <= 20, `${fetched} rows`);
    await harness.close();
  });
});

describe('MVCC-I10 many unfinished ranges', () => {
  const RANGES = 3 * TURN_SLICES_MAX;

  /** Counts the ranges that complete in each turn, until none is left. */
  async function completedByTurn(
    harness: StoreHarness,
    request: RangeRequest,
    ranges = RANGES,
  ): Promise<number[]> {
    const { turns } = harness.now;
    turns.hold();
    let completed = 0;
    for (let i = 0; i < ranges; i++) {
      void Promise.resolve(harness.store.range(request)).then(() => completed++);
    }
    await turn();
    const counts: number[] = [];
    while (turns.waiting > 0) {
      completed = 0;
      for (let left = turns.waiting; left > 0; left--) await turns.step();
      counts.push(completed);
    }
    await harness.close();
    return counts;
  }

  it('share TURN_SLICES_MAX slices of a turn; those that have begun complete first', async () => {
    const store = { sliceKeysMax: 4 };
    const harness = await StoreHarness.open({ valueBytesMax: 1 << 20, store });
    // Three slices each, of which the first runs at once.
    for (let i = 0; i < 12; i++) harness.put(key(i), VALUE);
    const full = TURN_SLICES_MAX;
    assert.deepEqual(await completedByTurn(harness, ALL), [0, full, 0, full, 0, full]);
  });

  it('longer than QUANTUM_SLICES -> each gets a quantum before any gets its second', async () => {
    const harness = await StoreHarness.open({ valueBytesMax: 1 << 20, store: { sliceKeysMax: 1 } });
    for (let i = 0; i < 1 + QUANTUM_SLICES + 1; i++) harness.put(key(i), VALUE);
    const full = TURN_SLICES_MAX;
    const quanta = Array<number>(3 * QUANTUM_SLICES).fill(0);
    assert.deepEqual(await completedByTurn(harness, ALL), [...quanta, full, full, full]);
  });

  it('LONG_QUEUE_RANGES ranges are waiting -> a new range drops its full first slice, and reads it again', async () => {
    const harness = await StoreHarness.open({ valueBytesMax: 8 * SLICE_BYTES_MAX });
    for (let i = 0; i < 2; i++) harness.put(key(i), 'v'.repeat(SLICE_BYTES_MAX));
    const { turns } = harness.now;
    turns.hold();
    const first = Array.from({ length: LONG_QUEUE_RANGES }, async () => harness.store.range(ALL));
    const full = TURN_SLICES_MAX;
    await turn();
    const behind = Array<number>(LONG_QUEUE_RANGES / full).fill(0);
    assert.deepEqual(await completedByTurn(harness, ALL, full), [...behind, 0, full]);
    for (const result of await Promise.all(first)) assert.equal(ok(result).count, 2);
  });

  it('the rows of a sorted response are read in slices', async () => {
    const harness = await StoreHarness.open({ valueBytesMax: 8 * SLICE_BYTES_MAX });
    for (let i = 0; i < 3; i++) harness.put(key(i), 'v'.repeat(SLICE_BYTES_MAX));
    const sorted = { ...ALL, sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD };
    const full = TURN_SLICES_MAX;
    assert.deepEqual(await completedByTurn(harness, sorted), [0, full, 0, full, 0, full]);
  });
});

describe('the memory budget of ranges', () => {
  it('at the limit, newer ranges wait, the oldest continues, and all complete (MVCC-I6)', async () => {
    const harness = await onDisk(40, { store: { sliceKeysMax: 4 }, rangeBytesMax: 1 });
    const { turns } = harness.now;
    turns.hold();
    const answered: number[] = [];
    const results = [0, 1, 2].map(async (i) => {
      const response = ok(await harness.store.range(ALL));
      answered.push(i);
      return response.kvs.length;
    });
    await turn();
    while (turns.waiting > 0) {
      harness.store.checkInvariants();
      await turns.step();
    }
    assert.deepEqual(await Promise.all(results), [40, 40, 40]);
    assert.deepEqual(answered, [0, 1, 2]);
    await harness.close();
  });

  it('a range served from memory never waits', async () => {
    const harness = await onDisk(40, { store: { sliceKeysMax: 4 }, rangeBytesMax: 1 });
    harness.put('hot', '1');
    const slow = harness.store.range(ALL);
    const quick = harness.store.range(rangeOf('hot'));
    assert.ok(slow instanceof Promise && !(quick instanceof Promise));
    assert.deepEqual(rowsOf(quick), ['hot=1']);
    assert.equal(ok(await slow).kvs.length, 41);
    await harness.close();
  });

  it('more than RANGES_MAX unfinished -> MVCC_TOO_MANY_READS', async () => {
    const harness = await onDisk(40, { store: { sliceKeysMax: 40 } });
    const results = Array.from({ length: RANGES_MAX }, () => harness.store.range(ALL));
    assert.equal(codeOf(harness.store.range(ALL)), 'MVCC_TOO_MANY_READS');
    for (const result of results) assert.equal(ok(await result).kvs.length, 40);
    assert.equal(ok(await harness.store.range(ALL)).kvs.length, 40);
    await harness.close();
  });

  it('a disk failure -> the range rejects, and releases its memory', async () => {
    const harness = await onDisk(40);
    const { backend } = harness.now;
    const getMany = backend.getMany.bind(backend);
    backend.getMany = async () => {
      throw new Error('unreadable');
    };
    await assert.rejects(async () => harness.store.range(ALL), /unreadable/);
    assert.equal(harness.fatal.splice(0).length, 1);
    backend.getMany = getMany;
    assert.equal(ok(await harness.store.range(ALL)).kvs.length, 40);
    await harness.close();
  });

  it('a row is in the index but not on disk -> BACKEND_CORRUPT', async () => {
    const harness = await onDisk(40);
    const { backend } = harness.now;
    backend.getMany = async (_, keys) => keys.map(() => undefined);
    await assert.rejects(async () => harness.store.range(ALL), { code: 'BACKEND_CORRUPT' });
    assert.equal(harness.fatal.splice(0).length, 1);
    await harness.close();
  });
});

describe('a closing store', () => {
  it('waits for ranges, and rejects new ones with MVCC_CLOSED', async () => {
    const harness = await onDisk(40, { store: { sliceKeysMax: 4 } });
    const result = harness.store.range(ALL);
    let isAnswered = false;
    const check = Promise.resolve(result).then((response) => {
      isAnswered = true;
      return ok(response).kvs.length;
    });
    const closing = harness.store.close();
    assert.equal(codeOf(harness.store.range(ALL)), 'MVCC_CLOSED');
    await closing;
    assert.ok(isAnswered);
    assert.equal(await check, 40);
    await harness.now.backend.close();
  });
});
