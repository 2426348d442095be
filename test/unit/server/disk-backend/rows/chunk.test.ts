import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { BackendError, type BackendRow } from '../../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import {
  firstKey,
  rowBytes,
  rowsOf,
  rowsWithin,
  valueIn,
  writeRow,
} from '../../../../../src/server/disk-backend/rows/chunk.ts';

function row(key: string, value: string): BackendRow {
  return { key: utf8Bytes(key), value: utf8Bytes(value) };
}

function chunkOf(rows: readonly BackendRow[]): Uint8Array {
  const chunk = new Uint8Array(rows.reduce((sum, { key, value }) => sum + rowBytes(key, value), 0));
  let at = 0;
  for (const each of rows) at = writeRow(chunk, at, each);
  assert.equal(at, chunk.length);
  return chunk;
}

describe('chunk', () => {
  const rows = [row('a', '1'), row('ab', ''), row('b', 'x'.repeat(70_000)), row('c', '3')];
  const chunk = chunkOf(rows);

  test('rowsOf: round-trips rows, including empty and long values', () => {
    assert.deepEqual(rowsOf(chunk), rows);
    assert.deepEqual(firstKey(chunk, 0), utf8Bytes('a'));
  });

  test('valueIn: matches the exact key, and returns undefined for a missing key', () => {
    for (const { key, value } of rows) assert.deepEqual(valueIn(chunk, key), value);
    for (const key of ['', 'aa', 'abc', 'd'])
      assert.equal(valueIn(chunk, utf8Bytes(key)), undefined);
  });

  test('rowsWithin: from inclusive, to exclusive', () => {
    const keysWithin = (from?: string, to?: string): string[] =>
      rowsWithin(
        rows,
        from === undefined ? from : utf8Bytes(from),
        to === undefined ? to : utf8Bytes(to),
      ).map(({ key }) => Buffer.from(key).toString());
    assert.deepEqual(keysWithin(), ['a', 'ab', 'b', 'c']);
    assert.deepEqual(keysWithin('ab', 'c'), ['ab', 'b']);
    assert.deepEqual(keysWithin('aa'), ['ab', 'b', 'c']);
    assert.deepEqual(keysWithin(undefined, 'a'), []);
    assert.deepEqual(rowsWithin([], undefined, undefined), []);
  });

  test('a row extends past the end of its chunk -> BACKEND_CORRUPT', () => {
    const cut = chunk.slice(0, -1);
    assert.throws(
      () => rowsOf(cut),
      (error) => error instanceof BackendError && error.code === 'BACKEND_CORRUPT',
    );
  });
});
