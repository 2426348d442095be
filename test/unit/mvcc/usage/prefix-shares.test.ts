import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compareBytes } from '../../../../src/base/bytes.ts';
import { noUsage } from '../../../../src/mvcc/usage/key-usage.ts';
import {
  PREFIX_DEPTH_MAX,
  PREFIXES_MAX,
  PrefixShares,
} from '../../../../src/mvcc/usage/prefix-shares.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

/** The largest prefixes as [prefix, key count, bytes]. `*` marks the remaining keys of a prefix. */
function largestOf(entries: readonly (readonly [string, number])[]): [string, number, number][] {
  const prefixes = new PrefixShares();
  const sorted = entries
    .map(([key, bytes]) => [Buffer.from(key, 'latin1'), bytes] as const)
    .sort(([a], [b]) => compareBytes(a, b));
  for (const [key, bytes] of sorted) prefixes.add(key, { ...noUsage(), keys: 1, liveBytes: bytes });
  return prefixes
    .finish()
    .shares.map(({ prefix, isRest, keys, bytes }) => [
      `${Buffer.from(prefix).toString('latin1')}${isRest ? '*' : ''}`,
      keys,
      bytes,
    ]);
}

describe('prefix shares', () => {
  it('no keys -> no prefixes', () => assert.deepEqual(largestOf([]), []));

  it('keys without a directory part -> grouped under the empty prefix', () =>
    assert.deepEqual(
      largestOf([
        ['a', 1],
        ['b', 2],
        ['/', 3],
        ['', 4],
      ]),
      [['', 4, 10]],
    ));

  it('a large prefix is split into its sub-prefixes, and a small one is not', () =>
    assert.deepEqual(
      largestOf([
        ['/registry/pods/default/a', 500],
        ['/registry/pods/default/b', 300],
        ['/registry/pods/kube-system/c', 100],
        ['/registry/secrets/default/d', 50],
        ['/other/x/y', 40],
        ['plain', 10],
      ]),
      [
        ['/registry/pods/default/', 2, 800],
        ['/registry/pods/kube-system/', 1, 100],
        ['/registry/secrets/', 1, 50],
        ['/other/', 1, 40],
        ['*', 1, 10],
      ],
    ));

  it('a prefix deeper than PREFIX_DEPTH_MAX -> is truncated', () => {
    const key = `${'a/'.repeat(PREFIX_DEPTH_MAX + 2)}z`;
    assert.deepEqual(largestOf([[key, 7]]), [['a/'.repeat(PREFIX_DEPTH_MAX), 1, 7]]);
  });

  it('binary keys -> grouped by byte prefix', () =>
    assert.deepEqual(
      largestOf([
        ['\xff\x00/\x80', 9],
        ['\xff\x01/\x80', 8],
      ]),
      [
        ['\xff\x00/', 1, 9],
        ['\xff\x01/', 1, 8],
      ],
    ));

  it('more than PREFIXES_MAX prefixes -> the largest are kept, regardless of key order', () => {
    const random = new SeededRandom(5);
    const entries = Array.from({ length: 5000 }, (_, i): [string, number] => [
      `${i % 700}/key-${i}`,
      random.below(1000),
    ]);
    const sums = new Map<string, number>();
    for (const [key, bytes] of entries) {
      const prefix = key.slice(0, key.indexOf('/') + 1);
      sums.set(prefix, (sums.get(prefix) ?? 0) + bytes);
    }
    const largest = [...sums.values()].sort((a, b) => b - a).slice(0, PREFIXES_MAX - 1);
    const found = largestOf(entries);
    assert.equal(found.length, PREFIXES_MAX);
    assert.equal(found[0]?.[0], '*');
    assert.deepEqual(
      found.slice(1).map(([, , bytes]) => bytes),
      largest,
    );
    for (const [prefix, , bytes] of found.slice(1)) assert.equal(sums.get(prefix), bytes);
  });
});
