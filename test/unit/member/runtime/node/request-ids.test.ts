import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RequestIds } from '../../../../../src/member/runtime/node/request-ids.ts';

describe('request ids', () => {
  it('an ID is the low 16 bits of the member ID, then a counter seeded with the start time', () => {
    const ids = new RequestIds(0x8e9e_05c5_2164_694dn, 0x0102_0304_05);
    assert.equal(ids.next(), 0x694d_0102_0304_0501n);
    assert.equal(ids.next(), 0x694d_0102_0304_0502n);
  });
});
