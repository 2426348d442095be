/** Time-slices input processing, so that one connection cannot starve the others. */
import type { Clock } from '../base/ports/clock.ts';

/**
 * A connection's time slice per event loop turn. Remaining input is deferred to the next turn, and
 * the socket is paused until then.
 */
export const READ_TURN_MS_MAX = 5;
/**
 * After such a wait the process is short of CPU time, and input would arrive faster than the usual
 * slice can take it. Longer waits count as the maximum.
 */
const LONG_WAIT_MS = { min: 100, max: 500 };
/** Parser steps between clock reads. A request takes at least two steps. */
const STEPS_PER_CLOCK_READ = 4;

export class ReadTurn {
  readonly #clock: Clock;
  #stepsLeft = STEPS_PER_CLOCK_READ;
  /** Time of the first clock read in this slice. Most input is processed before that read. */
  #startMs: number | undefined;
  #sliceMs = READ_TURN_MS_MAX;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * The `waiting` connections, whose input was deferred for `waitedMs`, together get about as much
   * of a long turn as all other work. Each has also waited for the slices of the others.
   */
  begin(waitedMs = 0, waiting = 1): void {
    const owedMs = waitedMs < LONG_WAIT_MS.min ? 0 : Math.min(waitedMs, LONG_WAIT_MS.max);
    this.#sliceMs = Math.max(READ_TURN_MS_MAX, owedMs / (2 * waiting - 1));
    this.#stepsLeft = STEPS_PER_CLOCK_READ;
    this.#startMs = undefined;
  }

  /** Whether the time slice is used up. Call after each parser step. */
  isOver(): boolean {
    if (--this.#stepsLeft > 0) return false;
    this.#stepsLeft = STEPS_PER_CLOCK_READ;
    const nowMs = this.#clock.monotonicMs();
    this.#startMs ??= nowMs;
    return nowMs - this.#startMs >= this.#sliceMs;
  }
}
