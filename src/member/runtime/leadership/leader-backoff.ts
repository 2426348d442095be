/** Remembers the members that lost leadership, or failed to take it. */
import type { MemberId, Term } from '../../../base/ids.ts';

const DELAY_TIMEOUTS_MIN = 60;
const FACTOR = 4;
/**
 * The longest backoff, in election timeouts. A member's failures are also forgotten this long after
 * its backoff has ended.
 */
const DELAY_TIMEOUTS_MAX = 3840;
const FAILURES_MAX = 64;

export class LeaderBackoff {
  readonly #electionTimeoutMs: number;
  #failures: readonly { id: MemberId; atMs: number; term: Term }[] = [];

  constructor(electionTimeoutMs: number) {
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** `term` is that of the member's successor, if it had one. */
  recordFailure(id: MemberId, atMs: number, term = 0): void {
    this.#failures = [...this.#failures, { id, atMs, term }].slice(-FAILURES_MAX);
  }

  /** Forgets the failures in which leadership passed to the leader of one of `terms`. */
  excuse(terms: readonly Term[]): void {
    this.#failures = this.#failures.filter(({ term }) => !terms.includes(term));
  }

  isDelayed(member: MemberId, nowMs: number): boolean {
    const maxMs = DELAY_TIMEOUTS_MAX * this.#electionTimeoutMs;
    let [delayMs, untilMs] = [0, -Infinity];
    for (const { atMs } of this.#failures.filter(({ id }) => id === member)) {
      const isRepeat = atMs < untilMs + maxMs;
      delayMs = isRepeat
        ? Math.min(FACTOR * delayMs, maxMs)
        : DELAY_TIMEOUTS_MIN * this.#electionTimeoutMs;
      untilMs = atMs + delayMs;
    }
    return nowMs < untilMs;
  }
}
