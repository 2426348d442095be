import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { PrefixMap } from '../../../src/base/prefix-map.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

describe('prefix map', () => {
  it('finds what a scan of all prefixes finds, also nested, repeated and empty ones', () => {
    const random = new SeededRandom(1);
    const text = () =>
      Array.from({ length: random.below(5) }, () => 'ab\xff'.charAt(random.below(3))).join('');
    for (let round = 0; round < 300; round++) {
      const prefixes = Array.from({ length: random.below(30) }, text);
      const map = new PrefixMap(prefixes, fromLatin1);
      const [start = '', end = ''] = [text(), `${text()}a`].sort();
      const covers = (prefix: string) => start.startsWith(prefix);
      assert.deepEqual(map.covering(fromLatin1(start)), prefixes.filter(covers).sort());
      assert.deepEqual(
        map.overlapping(fromLatin1(start), fromLatin1(end)),
        prefixes.filter((prefix) => covers(prefix) || (prefix > start && prefix < end)).sort(),
      );
    }
  });
});
