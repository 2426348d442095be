/** Background work that a member repeats. */

export interface PeriodicTask {
  /** Follows "failed to" in the server log. */
  readonly purpose: string;
  /** Time from the end of one run to the start of the next. */
  readonly intervalMs: number;
  /** If it throws or rejects, the error is logged and the next run is scheduled as usual. */
  run(): Promise<void> | void;
}
