/** Measures how long something has waited, at the ticks of raft. */
import type { Clock } from '../../../base/ports/clock.ts';

export interface Moment {
  readonly tick: number;
  readonly ms: number;
}

export class TickClock {
  now: Moment;
  readonly #intervalMs: number;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #previousMs = 0;

  constructor(intervalMs: number, clock: Pick<Clock, 'monotonicMs'>) {
    this.#intervalMs = intervalMs;
    this.#clock = clock;
    this.now = { tick: 0, ms: clock.monotonicMs() };
  }

  tick(): void {
    this.#previousMs = this.now.ms;
    this.now = { tick: this.now.tick + 1, ms: this.#clock.monotonicMs() };
  }

  /**
   * A starved process has too few ticks, so the clock counts too, but only up to the previous tick:
   * after a pause, timers run before the completions that have arrived meanwhile.
   */
  msSince({ tick, ms }: Moment): number {
    return Math.max((this.now.tick - tick) * this.#intervalMs, Math.floor(this.#previousMs - ms));
  }
}
