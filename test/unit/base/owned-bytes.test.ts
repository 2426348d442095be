import assert from 'node:assert/strict';
import { it } from 'node:test';
import { retained } from '../../../src/base/byte-arena.ts';
import { isLasting, LASTING_BYTES_MIN, owned } from '../../../src/base/owned-bytes.ts';

for (const keep of [owned, retained])
  it(`${keep.name}: a lent view is copied, also if it fills its buffer; a long copy is not copied again`, () => {
    for (const length of [1, LASTING_BYTES_MIN - 1, LASTING_BYTES_MIN, 100_000])
      for (const offset of [0, 3]) {
        const lent = new Uint8Array(offset + length).subarray(offset).fill(7);
        assert.equal(isLasting(lent), false);
        const kept = keep(lent);
        lent.fill(0);
        assert.deepEqual(kept, new Uint8Array(length).fill(7));
        assert.equal(keep(kept) === kept, length >= LASTING_BYTES_MIN);
      }
  });
