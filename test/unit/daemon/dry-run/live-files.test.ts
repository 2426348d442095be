import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readUntilStable } from '../../../../src/daemon/dry-run/live-files.ts';

it('a read that raced with a commit -> repeated until two agree, but not for ever', async () => {
  const read = (hasRaced: boolean, values: number[]) =>
    readUntilStable(() => ({ value: values.shift(), hasRaced }));
  assert.equal(await read(false, [1, 2]), 1);
  assert.equal(await read(true, [1, 2, 2, 3]), 2);
  assert.equal(await read(true, [1, 2, 3, 4, 5, 6]), 5);
});
