import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  isTooLarge,
  PACE_CHECK_MS,
  WritePace,
} from '../../../../../src/server/member/state/write-pace.ts';

/** When a write of `totalMb` is given up, within 7 s; `mbAt` is its progress. */
function givenUpMs(totalMb: number, mbAt: (ms: number) => number): number | undefined {
  const pace = new WritePace(totalMb * 1e6, 7000, 0);
  for (let ms = 0; ms < 7000 && mbAt(ms) < totalMb; ms += PACE_CHECK_MS) {
    if (pace.isHopeless(mbAt(ms) * 1e6, ms)) return ms;
  }
  return undefined;
}

describe('the pace of writing member/snap/db', () => {
  const steady = (ms: number): number => Math.max(0, ms - 300) / 5;

  it('too large -> given up the sooner, the larger it is', () => {
    assert.deepEqual(
      [3000, 2200, 1800].map((totalMb) => givenUpMs(totalMb, steady)),
      [550, 750, 950],
    );
  });

  it('too large for any machine -> known before the first byte', () => {
    assert.deepEqual([isTooLarge(30e9, 7000), isTooLarge(30e9, 60_000)], [true, false]);
  });

  it('it warms up slowly, or its first sync takes long -> continued', () => {
    const warming = (ms: number): number => ms / 2 + Math.max(0, ms - 300) / 2;
    assert.equal(givenUpMs(6500, warming), undefined);
    const syncing = (ms: number): number => (ms < 100 ? ms : Math.max(100, ms - 500));
    assert.equal(givenUpMs(6400, syncing), undefined);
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
