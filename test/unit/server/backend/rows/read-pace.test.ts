import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ReadPace } from '../../../../../src/server/backend/rows/read-pace.ts';
import { realScheduler } from '../../../../../src/server/platform/real-ports.ts';

describe('read pace', () => {
  it('page cache hits of any size and one short delay -> isCold stays false', () => {
    const pace = new ReadPace(realScheduler);
    for (let ms = 0; ms < 1000; ms++) pace.observe(8192, ms, ms + 0.01);
    pace.observe(1_000_000, 1000, 1001);
    pace.observe(8192, 1001, 1001.5);
    assert.equal(pace.isCold(1002), false);
  });

  it('every read misses the page cache -> the main thread is blocked 1% of the time', () => {
    for (const readMs of [0.1, 1, 20]) {
      // Simulates a file system that does not report block reads.
      const pace = new ReadPace(realScheduler, () => 0);
      let waitedMs = 0;
      for (let ms = 0; ms < 100_000; ms += 1) {
        if (pace.isCold(ms)) continue;
        pace.observe(8192, ms, ms + readMs);
        waitedMs += readMs;
      }
      assert.ok(waitedMs > 900 && waitedMs < 1100, `${waitedMs} ms with reads of ${readMs}`);
    }
  });

  it('isolated slow reads -> isCold only if the process has read blocks from a device', () => {
    let blocks = 500;
    const pace = new ReadPace(realScheduler, () => blocks);
    for (let ms = 0; ms < 1000; ms += 10) {
      pace.observe(8192, ms, ms + 8);
      pace.observe(8192, ms + 8, ms + 8.01);
    }
    assert.equal(pace.isCold(1000), false);
    blocks += 16;
    pace.observe(8192, 1000, 1008);
    assert.equal(pace.isCold(1008), true);
  });

  it('the time budget of an event loop turn is used up -> mayBlock is false until the next turn', async () => {
    const pace = new ReadPace(realScheduler);
    assert.deepEqual(
      [10, 11, 13].map((ms) => pace.mayBlock(ms)),
      [true, true, false],
    );
    await nextTurn();
    assert.equal(pace.mayBlock(14), true);
  });
});
