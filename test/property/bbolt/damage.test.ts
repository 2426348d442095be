/**
 * Reading a corrupt file must return rows or throw BboltError, with a number of reads bounded by
 * the file size. Pages have no checksum, so some corruption goes undetected: a bit flip inside a
 * row changes only that row, and a flip in a bucket's root page number only that bucket.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { defined } from '../../../src/base/assert.ts';
import { latin1 } from '../../../src/base/bytes.ts';
import { BboltError } from '../../../src/bbolt/bbolt-error.ts';
import { BboltFile } from '../../../src/bbolt/bbolt-file.ts';
import { readU64Le, writeU32Le, writeU64Le } from '../../../src/bbolt/little-endian.ts';
import { bytesSource } from '../../../src/bbolt/page-source.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import {
  allRows,
  type Content,
  CountedSource,
  checked,
  numberedRows,
  streamed,
} from '../../support/core/bbolt/bbolt-files.ts';
import { golden } from '../../support/core/bbolt/golden.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);
const PAGE_BYTES = 1024;
const CONTENT: Content = {
  empty: {},
  inline: { a: '1', b: '' },
  large: { a: 'x'.repeat(1500), b: 'y' },
  // Long keys, so that few rows need branches on two levels.
  tree: Object.fromEntries(
    Object.entries(numberedRows(8, 200)).map(([k, v]) => [k + '-'.repeat(240), v]),
  ),
};
const FILE = streamed(CONTENT, PAGE_BYTES);
const PAGES = FILE.length / PAGE_BYTES;
const ROWS = rowsOf(BboltFile.open(bytesSource(FILE)));
/** The read limit for a full scan: for each bucket, every page plus the bucket lookup. */
const READS_MAX = (Object.keys(CONTENT).length + 1) * (PAGES + 10);

/** Every row of the file as text that begins with the name of its bucket and a line break. */
function rowsOf(file: BboltFile): string[] {
  return file.bucketNames().flatMap((name) => {
    const bucket = defined(file.bucket(name), 'a bucket that is listed is there');
    const rows = allRows(bucket, undefined, 100);
    return rows.map(({ key, value }) => [name, key, value].map(latin1).join('\n'));
  });
}

/** Returns the result of `read`, or undefined on a BboltError. Other errors fail the test. */
function attempt<T>(
  bytes: Uint8Array,
  read: (file: BboltFile) => T,
  readsMax = READS_MAX,
): T | undefined {
  const source = new CountedSource(bytesSource(bytes), readsMax);
  try {
    return read(BboltFile.open(source));
  } catch (error) {
    if (!(error instanceof BboltError)) throw error;
    return undefined;
  } finally {
    assert.ok(source.largestRead <= bytes.length);
  }
}

test('corruption: the intact fixture has the expected buckets, rows and pages', () => {
  assert.ok(PAGES < 20);
  assert.equal(ROWS.length, 12);
  const report = attempt(FILE, (file) => checked(file));
  assert.deepEqual(report, { buckets: 4, rows: 12, pagesInUse: PAGES });
});

test('corruption: BBOLT-I2 BBOLT-I4 a bit flip is rejected or limited to a row or bucket', () => {
  const outcomes = { rejected: 0, same: 0, row: 0, bucket: 0 };
  const rootLeaf = FILE.length - PAGE_BYTES;
  const has = new Set(ROWS);
  for (let at = 0; at < FILE.length; at++) {
    const bytes = FILE.slice();
    bytes[at] = (bytes[at] as number) ^ (1 << ((at * 7 + SEED) & 7));
    const rows = attempt(bytes, rowsOf);
    if (rows === undefined) {
      outcomes.rejected++;
      continue;
    }
    attempt(bytes, (file) => checked(file, 100));
    const found = new Set(rows);
    const lost = ROWS.filter((row) => !found.has(row));
    if (lost.length === 0 && [...found].every((row) => has.has(row))) outcomes.same++;
    else if (at < rootLeaf) {
      outcomes.row++;
      assert.ok(lost.length <= 1, `byte ${at}: ${lost.length} rows lost`);
    } else {
      outcomes.bucket++;
      const buckets = new Set(lost.map((row) => row.slice(0, row.indexOf('\n'))));
      assert.ok(buckets.size <= 1, `byte ${at}: ${[...buckets].join()} lost`);
    }
  }
  // Every outcome must occur, so that none of the assertions above is vacuous.
  assert.ok(
    Object.values(outcomes).every((count) => count > 0),
    JSON.stringify(outcomes),
  );
});

test('corruption: a file truncated at any length is rejected', () => {
  for (let length = 0; length < FILE.length; length++) {
    const open = (): unknown => BboltFile.open(bytesSource(FILE.subarray(0, length)));
    assert.throws(open, { code: length < 80 ? 'BBOLT_NO_META' : 'BBOLT_TRUNCATED' });
  }
});

test('corruption: BBOLT-I2 swapping any two pages is detected', () => {
  for (let a = 2; a < PAGES; a++) {
    for (let b = a + 1; b < PAGES; b++) {
      assert.equal(attempt(swapPages(a, b), rowsOf), undefined, `pages ${a} and ${b}`);
    }
  }
});

test('corruption: BBOLT-I4 swapped non-root pages are detected even with corrected IDs', () => {
  const { tree: _, ...others } = CONTENT;
  // `tree` is the last bucket, so it starts where a file without it has its root leaf.
  const treeFirst = streamed(others, PAGE_BYTES).length / PAGE_BYTES - 1;
  const treeRow = allRows(BboltFile.open(bytesSource(FILE)).root).at(-1);
  const treeRoot = readU64Le(defined(treeRow, 'the bucket').value, 0);
  for (let a = 2; a < PAGES; a++) {
    for (let b = a + 1; b < PAGES; b++) {
      const bytes = swapPages(a, b);
      writeU64Le(bytes, a * PAGE_BYTES, a);
      writeU64Le(bytes, b * PAGE_BYTES, b);
      const found = attempt(bytes, rowsOf);
      attempt(bytes, (file) => checked(file));
      if (a >= treeFirst && b < treeRoot) assert.equal(found, undefined, `pages ${a} and ${b}`);
    }
  }
});

function swapPages(a: number, b: number): Uint8Array {
  const bytes = FILE.slice();
  bytes.copyWithin(a * PAGE_BYTES, b * PAGE_BYTES, (b + 1) * PAGE_BYTES);
  bytes.set(FILE.subarray(a * PAGE_BYTES, (a + 1) * PAGE_BYTES), b * PAGE_BYTES);
  return bytes;
}

/** Boundary values for a u32 field, and plausible page numbers and offsets. */
const edgeValue = fc.oneof(
  fc.constantFrom(0, 1, 2, 0x7fff_ffff, 0x8000_0000, 0xffff_fff0, 0xffff_ffff),
  fc.nat({ max: PAGES + 2 }),
  fc.nat({ max: 2 * PAGE_BYTES }),
);
/** An offset in a page's header or first elements, which hold offsets, sizes and page numbers. */
const fieldOffset = fc
  .tuple(fc.integer({ min: 2, max: PAGES - 1 }), fc.nat({ max: 40 }))
  .map(([page, word]) => page * PAGE_BYTES + word * 4);

test('corruption: BBOLT-I3 BBOLT-I4 with several bad fields, reads stay bounded', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fieldOffset, edgeValue), { minLength: 1, maxLength: 6 }),
      (changes) => {
        const bytes = FILE.slice();
        for (const [at, value] of changes) writeU32Le(bytes, at, value);
        attempt(bytes, rowsOf);
        attempt(bytes, (file) => checked(file));
      },
    ),
    { seed: SEED, numRuns: 3000 },
  );
});

test('corruption: BBOLT-I5 checking nested buckets with bit flips takes bounded reads', () => {
  const file = golden('bbolt-1.5.0-page-1024.db');
  const pages = file.length / PAGE_BYTES;
  const random = new SeededRandom(SEED);
  let rejected = 0;
  for (let run = 0; run < 300; run++) {
    const bytes = file.slice();
    const at = random.below(pages) * PAGE_BYTES + random.below(200);
    bytes[at] = (bytes[at] as number) ^ (1 << random.below(8));
    if (attempt(bytes, (corrupt) => checked(corrupt, 1000), 2 * pages + 50) === undefined)
      rejected++;
  }
  assert.ok(rejected > 20 && rejected < 280, `${rejected} rejected`);
});
