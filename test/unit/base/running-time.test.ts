import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PauseDetector } from '../../../src/base/pause-detector.ts';
import { Timeout } from '../../../src/base/running-time.ts';
import { ManualTime } from '../../support/peer/manual-time.ts';

function detector() {
  const now = { ms: 0, cpuMs: 0 };
  const pauses = new PauseDetector({ monotonicMs: () => now.ms, cpuMs: () => now.cpuMs });
  pauses.tick(100);
  const tick = (afterMs: number, cpuMs = 0): void => {
    now.ms += afterMs;
    now.cpuMs += cpuMs;
    pauses.tick(100);
  };
  return { now, pauses, tick };
}

describe('the pause detector', () => {
  it('neither an idle nor a busy process is paused', () => {
    const { pauses, tick } = detector();
    tick(120);
    tick(1500, 1500);
    tick(1500, 150);
    assert.equal(pauses.pausedMsSince(0), 0);
  });

  it('a pause is known before the timer runs, and counts once', () => {
    const { now, pauses, tick } = detector();
    now.ms = 13_120;
    assert.equal(pauses.pausedMsSince(0), 13_000);
    tick(0);
    tick(100);
    assert.equal(pauses.pausedMsSince(0), 13_000);
  });

  it('counts only the pauses after the given time', () => {
    const { pauses, tick } = detector();
    tick(1120);
    tick(2120);
    const paused = [0, 1120, 3000, 3240].map((ms) => pauses.pausedMsSince(ms));
    assert.deepEqual(paused, [3000, 2000, 240, 0]);
  });

  it('CPU time explains at most two seconds', () => {
    const { pauses, tick } = detector();
    tick(13_120, 13_120);
    assert.equal(pauses.pausedMsSince(0), 11_000);
  });

  it('without a timer, sleeping is no pause', () => {
    const { now, pauses } = detector();
    pauses.tick(Infinity);
    now.ms = 60_000;
    assert.equal(pauses.pausedMsSince(0), 0);
  });
});

describe('a timeout', () => {
  function started() {
    const time = new ManualTime();
    const firedMs: number[] = [];
    const timeout = new Timeout({ clock: time, scheduler: time }, 5000, () =>
      firedMs.push(time.monotonicMs()),
    );
    return { time, firedMs, timeout };
  }

  for (const pauseMs of [3020, 13_020])
    it(`is extended by a pause of ${pauseMs} ms, and by no more`, () => {
      const { time, firedMs } = started();
      time.advance(1000);
      time.pause(pauseMs);
      time.advance(60_000);
      assert.deepEqual(firedMs, [5000 + pauseMs - 20]);
    });

  it('a pause before the last activity does not extend it', () => {
    const { time, firedMs, timeout } = started();
    time.pause(13_000);
    timeout.touch();
    time.advance(60_000);
    assert.deepEqual(firedMs, [18_000]);
  });

  it('can be cancelled after it was extended', () => {
    const { time, timeout } = started();
    time.pause(13_000);
    timeout.cancel();
    assert.equal(time.timers, 0);
  });
});
