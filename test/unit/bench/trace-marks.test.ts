import assert from 'node:assert/strict';
import { it } from 'node:test';
import { delaysOf } from '../../../bench/trace/marks.ts';

it('delaysOf measures from each put to the first following trace mark of each kind', () => {
  const marks = [
    ['a', 230],
    ['a', 50],
    ['a', 120],
    ['b', 150],
    ['a', 110],
  ] as const;
  assert.deepEqual(Object.fromEntries(delaysOf([100, 200], marks)), { a: [10, 30], b: [50] });
});
