/** Counts the results of this member's health checks. */

/** Identifies a check by endpoint and name, such as `readyz` and `linearizable_read`. */
export interface HealthCheck {
  readonly type: string;
  readonly name: string;
}

/** The results of one check. */
export interface HealthCheckCounts extends HealthCheck {
  successes: number;
  failures: number;
  /** Whether the check passed the last time. */
  holds: boolean;
}

export class HealthMeters {
  /** Results of `/health`. */
  successes = 0;
  failures = 0;
  /** The checks that have been run, by endpoint and name. */
  readonly #checks = new Map<string, HealthCheckCounts>();

  get checks(): Iterable<Readonly<HealthCheckCounts>> {
    return this.#checks.values();
  }

  /** Records the result of one `/livez` or `/readyz` check. */
  checked({ type, name }: HealthCheck, holds: boolean): void {
    const key = `${type}/${name}`;
    const counts = this.#checks.getOrInsert(key, { type, name, successes: 0, failures: 0, holds });
    if (holds) counts.successes++;
    else counts.failures++;
    counts.holds = holds;
  }
}
