/** Time-slices input processing, so that one connection cannot starve the others. */
import type { Clock } from '../base/ports/clock.ts';

/**
 * A connection's time slice per event loop turn. Remaining input is deferred to the next turn, and
 * the socket is paused until then.
 */
export const READ_TURN_MS_MAX = 5;
/** Parser steps between clock reads. A request takes at least two steps. */
const STEPS_PER_CLOCK_READ = 4;

export class ReadTurn {
  readonly #clock: Clock;
  #stepsLeft = STEPS_PER_CLOCK_READ;
  /** Time of the first clock read in this slice. Most input is processed before that read. */
  #startMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(): void {
    this.#stepsLeft = STEPS_PER_CLOCK_READ;
    this.#startMs = undefined;
  }

  /** Whether the time slice is used up. Call after each parser step. */
  isOver(): boolean {
    if (--this.#stepsLeft > 0) return false;
    this.#stepsLeft = STEPS_PER_CLOCK_READ;
    const nowMs = this.#clock.monotonicMs();
    this.#startMs ??= nowMs;
    return nowMs - this.#startMs >= READ_TURN_MS_MAX;
  }
}
