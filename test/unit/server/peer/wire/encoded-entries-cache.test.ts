import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { u64BeBytes } from '../../../../../src/base/bytes.ts';
import { Entry } from '../../../../../src/pb/index.ts';
import { EncodedEntriesCache } from '../../../../../src/server/peer/wire/encoded-entries-cache.ts';

function entriesOf(count: number, bytes = 10): Entry[] {
  return Array.from({ length: count }, (_, at) =>
    Entry.create({ term: 3, index: at + 1, data: new Uint8Array(bytes).fill(at) }),
  );
}

function framed(entries: readonly Entry[]): Buffer {
  const parts = entries.map((entry) => Entry.encode(entry));
  return Buffer.concat(parts.flatMap((part) => [u64BeBytes(BigInt(part.length)), part]));
}

describe('encoded entries cache', () => {
  it('entries -> each is encoded with a length prefix', () => {
    const cache = new EncodedEntriesCache();
    for (const entries of [
      entriesOf(0),
      entriesOf(1),
      entriesOf(300, 400),
      entriesOf(2, 100_000),
    ]) {
      assert.ok(framed(entries).equals(cache.encode(entries)));
    }
  });

  it('the same entries for another follower -> the same bytes, not encoded again', () => {
    const cache = new EncodedEntriesCache();
    const entries = entriesOf(5);
    const expected = framed(entries);
    cache.encode(entries);
    // Only a second encoding would see this change.
    entries[2]?.data?.fill(9);
    assert.ok(expected.equals(cache.encode([...entries])));
    cache.clear();
    assert.ok(framed(entries).equals(cache.encode(entries)));
  });

  it('a batch that overlaps a cached batch -> gets its own encoding', () => {
    const cache = new EncodedEntriesCache();
    const entries = entriesOf(5);
    cache.encode(entries);
    const others = [...entries.slice(0, 4), Entry.create({ term: 4, index: 5 })];
    for (const batch of [entries.slice(0, 3), others, entries.slice(1), entries]) {
      assert.ok(framed(batch).equals(cache.encode(batch)));
    }
  });

  it('a large batch -> its buffer is not retained (PEER-I2)', () => {
    const cache = new EncodedEntriesCache();
    const large = entriesOf(3, 1 << 20);
    assert.ok(framed(large).equals(cache.encode(large)));
    cache.clear();
    assert.ok(cache.encode([]).buffer.byteLength < 1 << 20);
  });
});
