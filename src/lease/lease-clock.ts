/**
 * The clock by which leases expire. It follows the caller's monotonic clock up to a limit, and
 * stops there until `run` extends the limit. So it also stops while the process is paused.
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
