import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { bytesSource } from '../../../src/bbolt/page-source.ts';
import { READ_AHEAD_BYTES_MAX, ReadAhead } from '../../../src/bbolt/read-ahead.ts';

const PAGE_BYTES = 4096;
const PAGES = 1000;
const FILE = Uint8Array.from({ length: PAGES * PAGE_BYTES }, (_, at) => at % 251);

/** Reads these pages, and returns the lengths of the reads that reach the file. */
function readsFor(t: TestContext, pages: readonly number[]): number[] {
  const source = bytesSource(FILE);
  const { mock } = t.mock.method(source, 'read');
  const reader = new ReadAhead(source, PAGE_BYTES, Infinity);
  const read = pages.map((page) => reader.read(page * PAGE_BYTES, PAGE_BYTES));
  for (const [at, page] of pages.entries()) {
    assert.deepEqual(read[at], FILE.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES));
  }
  return mock.calls.map((call) => call.arguments[0].length);
}

describe('bbolt: read-ahead', () => {
  const all = Array.from({ length: PAGES }, (_, page) => page);

  it('pages in order, to the end of the file -> few reads of up to READ_AHEAD_BYTES_MAX', (t) => {
    const lengths = readsFor(t, all.slice(10));
    assert.ok(lengths.length < 40, `${lengths.length} reads`);
    assert.equal(Math.max(...lengths), READ_AHEAD_BYTES_MAX);
  });

  it('random reads cause no read-ahead', (t) => {
    const lengths = readsFor(
      t,
      all.map((page) => 10 + ((page * 337) % 990)),
    );
    assert.ok(lengths.every((length) => length === PAGE_BYTES));
  });
});
