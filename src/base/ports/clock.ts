/** The injected time source. The deterministic core never reads the system clock directly. */
export interface Clock {
  /** Monotonic milliseconds since an arbitrary start; never goes back. */
  monotonicMs(): number;
  /**
   * For how long this thread has been paused since the monotonic time `sinceMs`. Timeouts use it
   * through `running-time.ts`.
   */
  pausedMsSince(sinceMs: number): number;
  /** Milliseconds since the Unix epoch; may jump. */
  wallMs(): number;
}
