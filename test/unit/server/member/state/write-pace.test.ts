import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WritePace } from '../../../../../src/server/member/state/write-pace.ts';

/** When a write of `totalMb` is given up, within 7 s; `mbAt` is its progress. */
function givenUpMs(totalMb: number, mbAt: (ms: number) => number): number | undefined {
  const pace = new WritePace(totalMb * 1e6, 7000, 0);
  for (let ms = 200; ms < 7000 && mbAt(ms) < totalMb; ms += 200) {
    if (pace.isHopeless(mbAt(ms) * 1e6, ms)) return ms;
  }
  return undefined;
}

describe('the pace of writing member/snap/db', () => {
  const steady = (ms: number): number => Math.max(0, ms - 300) / 5;

  it('far too large -> given up after a second', () => {
    assert.equal(givenUpMs(2200, steady), 1000);
  });

  it('it fits barely, starts late, or begins with a stall -> continued', () => {
    assert.equal(givenUpMs(1300, steady), undefined);
    assert.equal(
      givenUpMs(500, (ms) => steady(ms - 4000)),
      undefined,
    );
    assert.equal(
      givenUpMs(500, (ms) => 32 + steady(ms - 900)),
      undefined,
    );
  });
});
