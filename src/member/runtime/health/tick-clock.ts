/** Measures how long something has waited, at the ticks of raft. */
import type { RunningClock } from '../../../base/running-time.ts';

export interface Moment {
  readonly tick: number;
  readonly ms: number;
}

export class TickClock {
  now: Moment;
  readonly #intervalMs: number;
  readonly #clock: RunningClock;
  #previousMs = 0;

  constructor(intervalMs: number, clock: RunningClock) {
    this.#intervalMs = intervalMs;
    this.#clock = clock;
    this.now = { tick: 0, ms: clock.monotonicMs() };
  }

  tick(): void {
    this.#previousMs = this.now.ms;
    this.now = { tick: this.now.tick + 1, ms: this.#clock.monotonicMs() };
  }

  /**
   * The time since a moment: the ticks since then, or the time for which the process has run, if
   * that is longer, because a busy process misses ticks. Running time counts only up to the
   * previous tick: after a long turn, timers fire before the I/O completions that have arrived
   * meanwhile.
   */
  msSince({ tick, ms }: Moment): number {
    const pausedMs = this.#clock.pausedMsSince(ms) - this.#clock.pausedMsSince(this.#previousMs);
    const runningMs = Math.floor(this.#previousMs - ms - pausedMs);
    return Math.max((this.now.tick - tick) * this.#intervalMs, runningMs);
  }

  pausedMsSince({ ms }: Moment): number {
    return this.#clock.pausedMsSince(ms);
  }
}
