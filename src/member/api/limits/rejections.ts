/** Decides on a request that exceeds rules, and counts, logs and delays its rejection. */
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Limit } from './limit.ts';

/**
 * A rejection is delayed by one to two times this long. Otherwise a client that retries at once
 * would cost more CPU than one that is served.
 */
const DELAY_MS = 250;
/** Large requests wait longer, up to a maximum, so that a rule's retries bring about this many bytes. */
const RETRIED_BYTES_PER_MS = 2000;
const DELAY_MS_MAX = 3000;
/** Its multiples, modulo 1, spread evenly: jitter without a random source. */
const GOLDEN_RATIO = 0.618;
/** Limits for the requests that are delayed at a time. Further ones are rejected without delay. */
export const DELAYED_REJECTIONS_MAX = 10_000;
const DELAYED_BYTES_MAX = 64 * 1024 * 1024;
/** Minimum time between two warnings about the same rule. */
const WARNING_INTERVAL_MS = 10_000;

/** A rule that a request exceeds. `reason` begins with its name. */
export interface Excess {
  readonly limit: Limit;
  readonly reason: string;
}

/** What is known about the call of a request. */
export interface Origin {
  readonly user?: string | undefined;
  readonly peer?: string;
  readonly timeoutMs?: number | undefined;
}

interface DelayedRequest {
  readonly origin: Origin;
  readonly bytes: number;
}

export interface RejectionPorts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

export function rejects(excesses: readonly Excess[]): boolean {
  return excesses.some(({ limit }) => limit.isEnforced);
}

export class Rejections {
  readonly #ports: RejectionPorts;
  readonly #delayed = { calls: 0, bytes: 0, ever: 0 };

  constructor(ports: RejectionPorts) {
    this.#ports = ports;
  }

  /** Returns the first excess that rejects the request. Counts that one, and those that only report. */
  judge<Found extends Excess>(excesses: readonly Found[], origin: Origin): Found | undefined {
    let rejecting: Found | undefined;
    for (const excess of excesses) {
      if (excess.limit.isEnforced) rejecting ??= excess;
      if (excess === rejecting || !excess.limit.isEnforced) this.#record(excess, origin);
    }
    return rejecting;
  }

  /**
   * Like {@link judge}, but looks again after the delay before it rejects. The client may have made
   * room just before: through a member that is ahead of this one, or by a compaction that still runs.
   */
  judgeTwice(
    find: () => readonly Excess[],
    request: DelayedRequest,
    done: (rejecting: Excess | undefined) => void,
  ): void {
    const { origin, bytes } = request;
    const excesses = find();
    const limit = excesses.find((excess) => excess.limit.isEnforced)?.limit;
    if (limit === undefined) done(this.judge(excesses, origin));
    else this.delay(limit, { origin, bytes }, () => done(this.judge(find(), origin)));
  }

  delay(limit: Limit, { origin, bytes }: DelayedRequest, next: () => void): void {
    const delayed = this.#delayed;
    const baseMs = Math.min(limit.delayedBytes / RETRIED_BYTES_PER_MS, DELAY_MS_MAX);
    // Jitter, so that rejected clients do not all retry at once.
    const spreadMs = Math.max(baseMs, DELAY_MS) + DELAY_MS * ((delayed.ever++ * GOLDEN_RATIO) % 1);
    const hasRoom = delayed.calls < DELAYED_REJECTIONS_MAX && delayed.bytes < DELAYED_BYTES_MAX;
    const count = (sign: 1 | -1): void => {
      delayed.calls += sign;
      delayed.bytes += sign * bytes;
      limit.delayedBytes += sign * bytes;
    };
    count(1);
    // Stay well within the call's deadline, so that the client sees this error and not a timeout.
    const delayMs = hasRoom ? Math.min(spreadMs, (origin.timeoutMs ?? Infinity) / 2) : 0;
    this.#ports.scheduler.after(delayMs, () => {
      count(-1);
      next();
    });
  }

  #record({ limit, reason }: Excess, { user, peer }: Origin): void {
    const { clock, logger } = this.#ports;
    const count = limit.isEnforced ? ++limit.counts.rejected : ++limit.counts.reported;
    if (clock.monotonicMs() < limit.loggedMs + WARNING_INTERVAL_MS) return;
    limit.loggedMs = clock.monotonicMs();
    const fields = { reason, user, remote: peer };
    if (limit.isEnforced)
      logger.warn('rejecting requests that exceed a limit', { ...fields, refusals: count });
    else logger.warn('requests exceed a limit that only reports', { ...fields, reported: count });
  }
}
