import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RecentSyncs } from '../../../../../src/features/console/api/recent-syncs.ts';
import { DISK_BOUNDS_S } from '../../../../../src/member/meters/disk-meters.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';

/** The cumulative counts of `quick` fsyncs that take no time, and `slow` ones of 400 ms. */
const countsOf = (quick: number, slow: number): number[] =>
  [...DISK_BOUNDS_S, Infinity].map((bound) => quick + (bound >= 0.4 ? slow : 0));

describe('recent fsyncs', () => {
  it('the disk is blamed unless pauses explain the slow fsyncs', () => {
    const time = new ManualTime();
    const isStarved = (slow: number) =>
      new RecentSyncs().facts(countsOf(100, slow), time).isStarved;
    assert.equal(isStarved(5), false);
    time.pause(2000);
    assert.deepEqual([isStarved(5), isStarved(100)], [true, false]);
  });

  it('a pause is forgotten with the fsyncs that it has delayed', () => {
    const time = new ManualTime();
    const syncs = new RecentSyncs();
    time.pause(2000);
    syncs.facts(countsOf(100, 5), time);
    time.advance(60_000);
    const { isStarved, syncP99Us } = syncs.facts(countsOf(200, 10), time);
    assert.deepEqual([isStarved, syncP99Us > 250_000], [false, true]);
  });
});
