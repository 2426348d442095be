import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { owned } from '../../../../src/base/owned-bytes.ts';
import { joinUnspooled } from '../../../../src/base/spool.ts';
import { EncodedRangeResponse } from '../../../../src/mvcc/range/range-response.ts';
import { RowPages } from '../../../../src/mvcc/range/row-pages.ts';
import { KeyValue, RangeResponse, ResponseHeader } from '../../../../src/pb/index.ts';

/** Encoded rows with values of these lengths. */
function rowsWith(lengths: readonly number[]): Uint8Array[] {
  return lengths.map((length, i) =>
    KeyValue.encode(
      KeyValue.create({ key: Uint8Array.of(i >>> 8, i), value: new Uint8Array(length).fill(i) }),
    ),
  );
}

describe('EncodedRangeResponse', () => {
  const cases: Readonly<Record<string, readonly number[]>> = {
    'no row': [],
    'an empty value': [0],
    'rows around lengths that take a byte more': [115, 120, 121, 122, 130, 16_370, 16_380, 16_400],
    'a page and more': Array.from({ length: 1000 }, () => 256),
    'rows that are longer than a page': [10, 70_000, 10, 200_000, 10],
  };
  for (const [name, lengths] of Object.entries(cases)) {
    it(`${name} -> the same bytes as the RangeResponse codec`, () => {
      const kvs = rowsWith(lengths);
      const pages = new RowPages();
      for (const [i, row] of kvs.entries()) pages.add(row, kvs.length - i - 1);
      const response = new EncodedRangeResponse(pages, { current: 7, more: true, count: 1234 });
      response.header = ResponseHeader.create({ revision: 7, clusterId: 1n, raftTerm: 3 });
      const { header } = response;
      const expected = RangeResponse.encode({ header, kvs, more: true, count: 1234 });
      assert.deepEqual(joinUnspooled(response.encode()), expected);
      assert.deepEqual(response.kvs, kvs);
      assert.equal(pages.length, kvs.length);
    });
  }

  it('rows without values -> the same bytes, whatever the estimate of following rows', () => {
    const kvs = rowsWith([300, 0, 5, 70_000]);
    for (const follow of [0, 1000]) {
      const pages = new RowPages();
      for (const row of kvs) pages.addWithoutValue(row, follow);
      const keys = kvs.map((row) => ({ ...KeyValue.decode(row), value: EMPTY_BYTES }));
      assert.deepEqual(
        pages.rows(),
        keys.map((kv) => KeyValue.encode(kv)),
      );
    }
  });

  it('a large response -> its pages are sent unchanged, and are no larger than needed', () => {
    const pages = new RowPages();
    const kvs = rowsWith(Array.from({ length: 10_000 }, () => 256));
    for (const [i, row] of kvs.entries()) pages.add(row, kvs.length - i - 1);
    const held = pages.chunks().reduce((sum, page) => sum + page.buffer.byteLength, 0);
    assert.ok(held < pages.bytes * 1.1, `${held} bytes for ${pages.bytes}`);
    assert.ok(pages.chunks().length < 50, `${pages.chunks().length} pages`);
  });

  it('a large row -> becomes its own chunk, without a copy', () => {
    const kvs = rowsWith([10, 70_000, 10]).map(owned);
    const pages = new RowPages();
    for (const row of kvs) pages.add(row, 0);
    assert.ok(pages.chunks().includes(kvs[1] as Uint8Array));
  });
});
