export interface RetryPolicy {
  /**
   * The time to wait after the attempt that has failed with `error`, or undefined to reject with it.
   * `failures` is 1 after the first attempt.
   */
  readonly delayMs: (error: unknown, failures: number) => number | undefined;
  readonly pause: (ms: number) => Promise<void>;
}

/** Calls `attempt` until it resolves, or until the policy gives up. */
export async function retry<T>(attempt: () => Promise<T>, policy: RetryPolicy): Promise<T> {
  for (let failures = 1; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      const ms = policy.delayMs(error, failures);
      if (ms === undefined) throw error;
      await policy.pause(ms);
    }
  }
}
