import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LearnerLag } from '../../../../../src/member/runtime/health/learner-lag.ts';

describe('LearnerLag', () => {
  it('a learner that trails a busy leader is as current as the last report that it has reached', () => {
    const lag = new LearnerLag(0);
    for (let second = 1; second <= 9; second++)
      lag.tick(1n, { index: 100 * second, atMs: 1000 * second }, 50 * second);
    assert.equal(lag.currentAtMs, 4000);
    lag.tick(1n, undefined, 900);
    assert.equal(lag.currentAtMs, 9000);
  });

  it("a previous leader's report proves nothing, since its entries may have been replaced", () => {
    const lag = new LearnerLag(0);
    lag.tick(1n, { index: 100, atMs: 1000 }, 50);
    lag.tick(2n, undefined, 100);
    assert.equal(lag.currentAtMs, 0);
  });
});
