/**
 * The time that counts against leases. It follows the caller's monotonic clock up to a limit, and
 * stands still there until the limit is moved. So it also stops if the process is paused.
 */
export class LeaseClock {
  #limitMs = Infinity;
  #stoppedMs = 0;

  /** Converts a time of the caller's clock. The result never decreases. */
  at(nowMs: number): number {
    return Math.min(nowMs, this.#limitMs) - this.#stoppedMs;
  }

  /** Lets the clock run from `nowMs` for `durationMs`. */
  run(nowMs: number, durationMs: number): void {
    this.#stoppedMs += Math.max(0, nowMs - this.#limitMs);
    this.#limitMs = nowMs + durationMs;
  }
}
