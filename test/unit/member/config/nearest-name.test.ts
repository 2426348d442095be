import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { nearestName } from '../../../../src/member/config/nearest-name.ts';

const NAMES = ['name', 'data-dir', 'wal-dir', 'version', 'key-file'];

describe('nearest-name', () => {
  const cases: readonly (readonly [string, string | undefined])[] = [
    ['datadir', 'data-dir'],
    ['DATA_DIR', 'data-dir'],
    ['versoin', 'version'],
    ['nam', 'name'],
    ['ca-file', undefined],
    ['x', undefined],
    ['', undefined],
  ];
  for (const [word, expected] of cases) {
    it(`${JSON.stringify(word)} -> ${expected}`, () => {
      assert.equal(nearestName(word, NAMES), expected);
    });
  }
});
