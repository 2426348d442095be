/**
 * Decides when the leases of a new leader expire.
 *
 * Nobody knows how long the former leader's leases still had, so each gets its whole time again.
 * That makes those of one TTL expire together, more of them than can be revoked at once; then the
 * later ones are put off, just far enough that the rate is kept.
 */
import { SORT_SLICE_ITEMS_MAX, sortInSlices } from '../base/sliced-sort.ts';
import type { Steps } from '../base/steps.ts';
import type { Lease } from './lease.ts';

/** Leases the leader revokes per second, at most. */
export const REVOKES_PER_SECOND_MAX = 1000;
/**
 * How many leases promoted together may expire per second: three quarters of the revocations, as in
 * etcd.
 */
const SPREAD_PER_SECOND = (3 * REVOKES_PER_SECOND_MAX) / 4;

export interface PromotionPorts {
  /** False for a lease that was revoked or got an expiry between two steps. */
  isPending(lease: Lease): boolean;
  schedule(lease: Lease, expiryMs: number): void;
}

/**
 * Schedules every lease at `startMs` plus its full time, or later, so that no second sees more than
 * three quarters of the revoke rate. None is delayed if they are too few to exceed that rate.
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
  /** Each lane has at most one expiry per second. This is the earliest time for its next one. */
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
