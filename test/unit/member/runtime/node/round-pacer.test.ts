import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  RoundPacer,
  UNCONFIRMED_ROUNDS_MAX,
} from '../../../../../src/member/runtime/node/round-pacer.ts';

function setUp(mayOverlap = true) {
  const timers: [number, () => void][] = [];
  const woken = { times: 0 };
  const after = (ms: number, run: () => void) => {
    timers.push([ms, run]);
    return { cancel: () => undefined };
  };
  return {
    timers,
    woken,
    pacer: new RoundPacer({
      scheduler: { after },
      mayOverlap: () => mayOverlap,
      wake: () => woken.times++,
    }),
  };
}

/** The rounds that start in one second, if calls arrive all the time. */
function roundsAt(roundTripMs: number, mayOverlap = true): number {
  const { pacer } = setUp(mayOverlap);
  const rounds: { startMs: number }[] = [];
  for (let nowMs = 0; nowMs < 1000; nowMs += 0.125) {
    const unconfirmed = rounds.filter(({ startMs }) => startMs + roundTripMs > nowMs);
    if (pacer.admit(unconfirmed, nowMs)) rounds.push({ startMs: nowMs });
  }
  return rounds.length;
}

describe('round pacer', () => {
  it('a steady load -> overlapping rounds start once a millisecond, or about 16 times a round trip', () => {
    assert.equal(roundsAt(0.5), 2000, 'these do not overlap');
    assert.equal(roundsAt(2), 1000);
    const perRoundTrip = roundsAt(40) / 25;
    assert.ok(perRoundTrip >= 16 && perRoundTrip <= 19, String(perRoundTrip));
  });

  it('rounds may not overlap -> one for each round trip', () => {
    assert.equal(roundsAt(40, false), 25);
  });

  it('no response -> UNCONFIRMED_ROUNDS_MAX rounds', () => {
    assert.equal(roundsAt(Infinity), UNCONFIRMED_ROUNDS_MAX);
  });

  it('a round is not due yet -> one timer wakes the owner', () => {
    const { pacer, timers, woken } = setUp();
    const unconfirmed = [{ startMs: 0 }, { startMs: 48 }];
    assert.deepEqual(
      [48, 49].map((nowMs) => pacer.admit(unconfirmed, nowMs)),
      [false, false],
    );
    assert.deepEqual(
      timers.map(([ms]) => ms),
      [3],
    );
    timers[0]?.[1]();
    assert.deepEqual([woken.times, pacer.admit(unconfirmed, 51)], [1, true]);
  });
});
