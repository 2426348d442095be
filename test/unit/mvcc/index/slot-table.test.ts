import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ByteSlabs } from '../../../../src/base/byte-slabs.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { NO_SLOT, type Slot } from '../../../../src/mvcc/index/slot.ts';
import { rowOf, SlotColumns } from '../../../../src/mvcc/index/slot-columns.ts';
import { hashOf, SlotTable } from '../../../../src/mvcc/index/slot-table.ts';
import { KeyIndex } from '../../../../src/mvcc/key-index.ts';

function newTable() {
  const slabs = new ByteSlabs({ moved: () => undefined });
  const columns = new SlotColumns();
  const table = new SlotTable(slabs, columns);
  const add = (key: Uint8Array): Slot => {
    const slot = columns.allocate();
    columns.page(slot).setKey(rowOf(slot), slabs.store(slot, key));
    table.add(slot, hashOf(key));
    return slot;
  };
  return { table, add };
}

/** Keys that are in one bucket however many buckets there are, up to 4096. */
function collidingKeys(count: number): Uint8Array[] {
  const keys: Uint8Array[] = [];
  for (let number = 0; keys.length < count; number++) {
    const key = utf8Bytes(`key-${number}`);
    if ((hashOf(key) & 0xfff) === 7) keys.push(key);
  }
  return keys;
}

describe('slot table', () => {
  test('finds what was added and not removed, while it grows bucket by bucket', () => {
    const { table, add } = newTable();
    const slots = new Map<string, Slot>();
    for (let number = 0; number < 10_000; number++) {
      const key = `/registry/pods/${number % 7}/${number}`;
      assert.equal(table.find(utf8Bytes(key)), NO_SLOT);
      slots.set(key, add(utf8Bytes(key)));
      if (number % 1000 === 0) table.checkInvariants();
    }
    for (const [key, slot] of slots) {
      if (slot % 3 === 0) table.remove(slot);
      assert.equal(table.find(utf8Bytes(key)), slot % 3 === 0 ? NO_SLOT : slot);
    }
    table.checkInvariants();
  });

  test('many hash collisions -> the table returns undefined, and the index still finds the keys', () => {
    const keys = collidingKeys(100);
    const { table, add } = newTable();
    for (const key of keys) add(key);
    table.checkInvariants();
    assert.equal(table.find(keys[0] as Uint8Array), undefined);
    assert.notEqual(table.find(keys.at(-1) as Uint8Array), undefined);
    const index = new KeyIndex();
    const slots = keys.map((key, at) => index.put(key, at + 2, 0));
    assert.equal(new Set(slots).size, keys.length);
    assert.deepEqual(
      keys.map((key) => index.find(Uint8Array.from(key))),
      slots,
    );
    index.checkInvariants();
  });

  test('short keys, and long keys that differ at the end, have distinct hashes', () => {
    const long = new Uint8Array(5000);
    const hashes = [0, 1, 2, 3, 4, 5].map((length) => hashOf(long.subarray(0, length)));
    for (let end = 0; end < 100; end++) hashes.push(hashOf(long.with(4999, end + 1)));
    assert.equal(new Set(hashes).size, hashes.length);
  });
});
