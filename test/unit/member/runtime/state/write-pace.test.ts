import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  isTooLarge,
  PACE_CHECK_MS,
  WritePace,
} from '../../../../../src/member/runtime/state/write-pace.ts';

/** When a write of `totalMb` with a 7 s timeout is aborted, if at all. `mbAt` is its progress. */
function abortedAtMs(totalMb: number, mbAt: (ms: number) => number): number | undefined {
  const pace = new WritePace(totalMb * 1e6, 7000, 0);
  for (let ms = 0; ms < 7000 && mbAt(ms) < totalMb; ms += PACE_CHECK_MS) {
    if (pace.willMissDeadline(mbAt(ms) * 1e6, ms)) return ms;
  }
  return undefined;
}

describe('the pace of writing member/snap/db', () => {
  const steady = (ms: number): number => Math.max(0, ms - 300) / 5;

  it('a write that cannot finish in time -> is aborted, and the sooner the larger it is', () => {
    assert.deepEqual(
      [3000, 2200, 1800].map((totalMb) => abortedAtMs(totalMb, steady)),
      [550, 750, 950],
    );
  });

  it('isTooLarge rejects 30 GB for a 7 s timeout, but not for 60 s', () => {
    assert.deepEqual([isTooLarge(30e9, 7000), isTooLarge(30e9, 60_000)], [true, false]);
  });

  it('a write that speeds up gradually, or has a slow first sync -> is not aborted', () => {
    const warming = (ms: number): number => ms / 2 + Math.max(0, ms - 300) / 2;
    assert.equal(abortedAtMs(6500, warming), undefined);
    const syncing = (ms: number): number => (ms < 100 ? ms : Math.max(100, ms - 500));
    assert.equal(abortedAtMs(6400, syncing), undefined);
  });

  it('a write that barely finishes in time, starts late, or stalls early -> is not aborted', () => {
    assert.equal(abortedAtMs(1300, steady), undefined);
    assert.equal(
      abortedAtMs(500, (ms) => steady(ms - 4000)),
      undefined,
    );
    assert.equal(
      abortedAtMs(500, (ms) => 32 + steady(ms - 900)),
      undefined,
    );
  });
});
