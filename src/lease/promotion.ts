/**
 * Computes lease expiry times on a new leader.
 *
 * The previous leader's expiry times are not replicated, so each lease restarts with its full (or
 * checkpointed) TTL. Leases with equal TTLs would then expire together, faster than they can be
 * revoked, so some are delayed just enough to stay within the revoke rate.
 */
import { SORT_SLICE_ITEMS_MAX, sortInSlices } from '../base/sliced-sort.ts';
import type { Steps } from '../base/steps.ts';
import type { Lease } from './lease.ts';

/** The maximum number of expired leases that the leader revokes per second. */
export const REVOKES_PER_SECOND_MAX = 1000;
/**
 * The maximum expiries per second that a new leader schedules: 3/4 of the revoke rate, as in etcd.
 */
const SPREAD_PER_SECOND = (3 * REVOKES_PER_SECOND_MAX) / 4;

export interface PromotionPorts {
  /** False if the lease was revoked or got an expiry time while `promoteExpiries` was suspended. */
  isPending(lease: Lease): boolean;
  schedule(lease: Lease, expiryMs: number): void;
}

/**
 * Schedules each lease to expire `fullTimeS` after `startMs`, or later, so that at most
 * `SPREAD_PER_SECOND` expire per second. None is delayed if all can be revoked in one second.
 */
export function* promoteExpiries(
  leases: readonly Lease[],
  startMs: number,
  ports: PromotionPorts,
): Steps {
  const ordered = yield* sortInSlices(leases, {
    of: (lease) => lease.fullTimeS,
    compare: (a, b) => a - b,
  });
  const gapS = ordered.length >= REVOKES_PER_SECOND_MAX ? 1 : 0;
  /**
   * Rate-limits the expiries. Leases are assigned round robin to `SPREAD_PER_SECOND` lanes, and the
   * expiries in one lane are at least `gapS` apart. Each element is the earliest time for the next
   * expiry in its lane, in seconds after `startMs`.
   */
  const lanesS = new Float64Array(SPREAD_PER_SECOND);
  for (let at = 0; at < ordered.length; at++) {
    if (at > 0 && at % SORT_SLICE_ITEMS_MAX === 0) yield;
    const lease = ordered[at] as Lease;
    if (!ports.isPending(lease)) continue;
    const lane = at % SPREAD_PER_SECOND;
    const timeS = Math.max(lease.fullTimeS, lanesS[lane] as number);
    lanesS[lane] = timeS + gapS;
    ports.schedule(lease, startMs + timeS * 1000);
  }
}
