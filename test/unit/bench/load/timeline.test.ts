import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  isFlowing,
  relativeTo,
  type Sample,
  timelineFigures,
  withBacklog,
} from '../../../../bench/load/timeline.ts';

const put = (dueAtMs: number, latencyMs: number, error?: string): Sample => ({
  dueAtMs,
  latencyMs,
  isWrite: true,
  error,
});
const SAMPLES = [put(0, 5), put(10, 90), put(20, 30, 'timeout'), put(30, 65), put(110, 2)];

describe('timelineFigures', () => {
  it('a failure during a pause -> is counted, and does not end the pause', () => {
    const found = timelineFigures(SAMPLES, [{ fromMs: 0, toMs: 120 }]);
    assert.deepEqual(
      [found?.pauseMs, found?.pauseAtMs, found?.refused, found?.maxMs],
      [90, 5, 1, 90],
    );
  });

  it('counts the time from the last response to the end of the interval as a pause', () => {
    assert.equal(timelineFigures(SAMPLES, [{ fromMs: 0, toMs: 312 }])?.pauseMs, 200);
  });

  it('ignores the requests and the time between two measured intervals', () => {
    const found = timelineFigures(SAMPLES, [
      { fromMs: 0, toMs: 10 },
      { fromMs: 100, toMs: 120 },
    ]);
    assert.deepEqual(
      [found?.pauseMs, found?.pauseAtMs, found?.refused, found?.maxMs],
      [12, 100, 0, 5],
    );
  });

  it('only warm-up requests -> no result', () => {
    assert.equal(timelineFigures(relativeTo(200, SAMPLES), [{ fromMs: 0, toMs: 50 }]), undefined);
  });
});

describe('withBacklog', () => {
  it('covers the requests in flight during the interval, and no others', () => {
    assert.deepEqual(withBacklog({ fromMs: 15, toMs: 25 }, SAMPLES), { fromMs: 10, toMs: 100 });
  });
});

describe('isFlowing', () => {
  it('is true only if both a write and a read that were due from the given time have succeeded', () => {
    const read = { ...put(20, 1), isWrite: false };
    assert.ok(isFlowing([put(10, 1), read], 10, 1));
    assert.ok(!isFlowing([put(9, 50), read], 10, 1));
    assert.ok(!isFlowing([put(10, 1, 'timeout'), read], 10, 1));
    assert.ok(!isFlowing([put(10, 1), put(20, 1)], 10, 1));
  });
});
