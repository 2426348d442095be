import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { UsageReporter } from '../../../../src/mvcc/index.ts';
import { noUsage, usedBytes } from '../../../../src/mvcc/usage/key-usage.ts';

/** Keys are in Latin-1. Each has 100 live bytes, and as many bytes of history as its position. */
function reportOf(keys: readonly string[], hasHistory = false) {
  const reporter = new UsageReporter(new Uint8Array());
  for (const [at, key] of [...new Set(keys)].sort().entries())
    reporter.add(
      fromLatin1(key),
      { ...noUsage(), keys: 1, liveBytes: 100, historyBytes: hasHistory ? at : 0 },
      true,
    );
  return reporter.finish({ revision: 1, dbBytes: 0, freeBytes: 0, rowBytes: 0 });
}

const namesAt = (depth: number, keys: readonly string[]) =>
  reportOf(keys)
    .rows.filter((row) => row.depth === depth && !row.isRest)
    .map(({ name }) => latin1(name));
const hashed = (count: number, start: string, form: 'hex' | 'binary' = 'hex') =>
  Array.from({ length: count }, (_, i) => start + createHash('md5').update(String(i)).digest(form));

describe('usage report', () => {
  it('Kubernetes -> its resources, also small and custom ones', () => {
    const keys = [
      ...hashed(3000, '/registry/pods/a/'),
      ...hashed(2000, '/registry/pods/b/'),
      ...hashed(9, '/registry/priorityclasses/'),
      ...hashed(8, '/registry/example.com/widgets/'),
      ...hashed(7, '/registry/example.org/gadgets/'),
      'compact_rev_key',
    ];
    assert.deepEqual(namesAt(1, keys), ['/registry/', 'compact_rev_key']);
    assert.deepEqual(
      namesAt(2, keys),
      ['pods', 'priorityclasses', 'example.com/widgets', 'example.org/gadgets'].map(
        (name) => `/registry/${name}/`,
      ),
    );
  });

  for (const [what, form, ...starts] of [
    ['other separators', 'hex', 'user:', 'upload.', '/a/'],
    ['no separators', 'hex', 'user', 'upload', 'session'],
    ['binary keys', 'binary', '\x01\x00', '\x01\xff', '\xc5'],
    ['UTF-8', 'hex', ...['用户', '由来', '订单'].map((word) => latin1(Buffer.from(word)))],
  ] as const) {
    it(`${what} -> the common starts`, () => {
      assert.deepEqual(
        namesAt(
          1,
          starts.flatMap((start, at) => hashed(3000 - at, start, form)),
        ),
        starts,
      );
    });
  }

  it('many small folders -> their common start', () => {
    const keys = ['job:', 'sess:'].flatMap((start) =>
      Array.from({ length: 90 }, (_, i) => `${start}${i}/state`),
    );
    assert.deepEqual(namesAt(1, keys), ['job:', 'sess:']);
  });

  it('the database size lacks the last batch -> no part is negative', () => {
    const { dbBytes, overheadBytes } = reportOf(['a']);
    assert.deepEqual([dbBytes, overheadBytes], [100, 0]);
  });

  it('a prefix does not end within a character', () => {
    const keys = Array.from({ length: 40 }, (_, i) =>
      latin1(Buffer.from(`x${String.fromCodePoint(0x4e00 + i)}`)),
    );
    assert.deepEqual(namesAt(1, keys), ['x']);
  });

  it('lists the ten keys with the most history', () => {
    const keys = hashed(500, '');
    assert.deepEqual(
      reportOf(keys, true).mostHistory.map(({ name }) => latin1(name)),
      keys.sort().reverse().slice(0, 10),
    );
    assert.deepEqual(reportOf(keys).mostHistory, []);
  });

  it('USAGE-I2 a row counts exactly the keys with its prefix, and its children add up to it', async () => {
    const key = fc.string({
      unit: fc.constantFrom('a', 'b', '/', ':', '\0', '\xc5', '\x80', '\xff'),
      minLength: 1,
      maxLength: 7,
    });
    const property = fc.property(fc.uniqueArray(key, { maxLength: 600, size: 'max' }), (keys) => {
      const { rows } = reportOf(keys, true);
      for (const [at, row] of rows.entries()) {
        const under = keys.filter((one) => one.startsWith(latin1(row.name))).length;
        if (!row.isRest) assert.equal(row.keys, row.isKey ? 1 : under);
        const end = rows.findIndex(({ depth }, i) => i > at && depth <= row.depth);
        const children = rows
          .slice(at, end < 0 ? undefined : end)
          .filter(({ depth }) => depth === row.depth + 1);
        if (children.length > 0)
          assert.equal(
            children.reduce((sum, child) => sum + usedBytes(child), 0),
            usedBytes(row),
          );
      }
    });
    await fc.assert(property, { seed: 99 });
  });
});
