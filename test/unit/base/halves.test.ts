import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { highHalf, int64Of, lowHalf, uint64Of } from '../../../src/base/halves.ts';

describe('halves of 64 bits', () => {
  it('splitting agrees with bigint shifts, and joining restores the value', async () => {
    const check = (value: bigint): void => {
      const [low, high] = [lowHalf(value), highHalf(value)];
      assert.equal(BigInt(low), BigInt.asUintN(32, value));
      assert.equal(BigInt(high), BigInt.asUintN(32, value >> 32n));
      assert.equal(uint64Of(low, high), BigInt.asUintN(64, value));
      assert.equal(int64Of(low, high), BigInt.asIntN(64, value));
    };
    // Enough runs for V8 to optimize the functions.
    await fc.assert(fc.property(fc.bigInt(-(2n ** 65n), 2n ** 65n), check), {
      seed: 1,
      numRuns: 50_000,
    });
  });
});
