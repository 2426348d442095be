import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { editDistance, nearestName } from '../../../../src/member/config/nearest-name.ts';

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

  it('a swap is one edit, of letters or of words; swapped letters are not edited again', () => {
    assert.equal(editDistance('cret', 'cert', 9), 1);
    assert.equal(editDistance(['cert', 'client', 'auth'], ['client', 'cert', 'auth'], 9), 1);
    assert.equal(editDistance('ca', 'abc', 9), 3);
    assert.equal(editDistance('experimentaldatadir', 'datadir', 12), 12);
    assert.equal(editDistance('ca', 'abc', 2), undefined);
  });

  it('a name of a megabyte -> no suggestion', () => {
    assert.equal(nearestName('x'.repeat(2 ** 20), NAMES), undefined);
  });
});
