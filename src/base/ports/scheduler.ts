/** Deferred tasks and timers: Node's event loop in production, a seeded queue in the simulator. */
export interface Scheduler {
  /** Runs `task` after the I/O events of this turn have been handled. */
  defer(task: () => void): void;
  /** Runs `task` once, not before `delayMs` has passed. */
  after(delayMs: number, task: () => void): Timer;
  /**
   * Runs `task` every `periodMs`; missed runs are skipped. The period is capped at the timer
   * maximum of about 24 days.
   */
  every(periodMs: number, task: () => void): Timer;
}

export interface Timer {
  cancel(): void;
}
