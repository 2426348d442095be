import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DiskPace } from '../../../../../src/server/platform/wal-thread/inline-appends.ts';

function paceAfter(syncsMs: readonly number[]): DiskPace {
  const pace = new DiskPace();
  pace.threadLoaded();
  for (const ms of syncsMs) pace.synced(ms);
  return pace;
}

const QUICK = Array.from({ length: 8 }, () => 0.1);

describe('the pace of a disk', () => {
  it('nothing known of it -> quick, until the first slow sync', () => {
    assert.equal(paceAfter([]).isQuick(0), true);
    assert.equal(paceAfter([8]).isQuick(0), false);
  });

  it('the WAL thread is still loading -> quick, however slow', () => {
    const pace = new DiskPace();
    pace.waited(50, 0);
    assert.equal(pace.isQuick(1), true);
    pace.threadLoaded();
    assert.equal(pace.isQuick(1), false);
  });

  it('short syncs -> quick; long ones on average -> not', () => {
    assert.equal(paceAfter(QUICK).isQuick(0), true);
    assert.equal(paceAfter(QUICK.map(() => 8)).isQuick(0), false);
    assert.equal(paceAfter([...QUICK, 3, 3, 3, 3]).isQuick(0), false);
  });

  it('one sync that held up the main thread -> a pause of a second, twice that if it comes again', () => {
    const pace = paceAfter([...QUICK, ...QUICK, ...QUICK, ...QUICK]);
    const stall = (nowMs: number): void => {
      pace.waited(12, nowMs);
      for (const ms of [...QUICK, ...QUICK]) pace.synced(ms);
    };
    stall(1000);
    assert.equal(pace.isQuick(1999), false);
    assert.equal(pace.isQuick(2000), true);
    stall(2500);
    assert.equal(pace.isQuick(4499), false);
    assert.equal(pace.isQuick(4500), true);
    stall(60_000);
    assert.equal(pace.isQuick(61_000), true, 'after a calm time the pause is short again');
  });
});
