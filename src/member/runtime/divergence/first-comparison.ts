/**
 * Holds the calls that reach a started member before its first comparison (DIVERGE-I3). That
 * comparison needs a quorum, so each wait has a limit.
 */

import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { Timeout } from '../../../base/running-time.ts';

/**
 * Calls that need no quorum are held until this many election timeouts after the start. If there is
 * a quorum, that is enough for an election and the comparison.
 */
const LOCAL_WAIT_TIMEOUTS = 3;

export interface FirstComparisonOptions {
  readonly electionTimeoutMs: number;
  readonly requestTimeoutMs: number;
}

export interface HeldCall {
  /**
   * If true, the call is never served before the comparison, but times out. Without a quorum it
   * would have failed anyway.
   */
  readonly needsQuorum: boolean;
  readonly resume: () => void;
  readonly timeOut: () => void;
}

export class FirstComparison {
  isSettled = false;
  readonly settled: Promise<void>;
  readonly #waiting = new Set<() => void>();
  readonly #requestTimeoutMs: number;
  readonly #localDeadlineMs: number;
  readonly #ports: { readonly clock: Clock; readonly scheduler: Scheduler };

  constructor(options: FirstComparisonOptions, ports: { clock: Clock; scheduler: Scheduler }) {
    this.#ports = ports;
    this.#requestTimeoutMs = options.requestTimeoutMs;
    this.#localDeadlineMs =
      ports.clock.monotonicMs() + LOCAL_WAIT_TIMEOUTS * options.electionTimeoutMs;
    this.settled = new Promise((resolve) => this.#waiting.add(resolve));
  }

  /** Holds a call; not allowed after {@link settle}. Returns a function that cancels the wait. */
  hold({ needsQuorum, resume, timeOut }: HeldCall): () => void {
    const { clock, scheduler } = this.#ports;
    const cancel = (): void => {
      timer.cancel();
      this.#waiting.delete(release);
    };
    const release = (next = resume): void => {
      cancel();
      next();
    };
    const timer = needsQuorum
      ? new Timeout(this.#ports, this.#requestTimeoutMs, () => release(timeOut))
      : scheduler.after(Math.max(0, this.#localDeadlineMs - clock.monotonicMs()), release);
    this.#waiting.add(release);
    return cancel;
  }

  settle(): void {
    this.isSettled = true;
    for (const release of this.#waiting) release();
    this.#waiting.clear();
  }
}
