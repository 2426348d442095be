/** How long the clients of healthy members may have to wait. */
import { electionTimeoutMs, requestTimeoutMs } from '../../../src/member/config/config.ts';
import { EXPIRY_LOOP_MS } from '../../../src/member/runtime/leases/lease-expiry.ts';
import { leaseTtlSMin, type MemberOptions } from '../../../src/member/runtime/member-options.ts';
import { CLOCK_RATE_MAX } from '../run/configuration.ts';
import type { Scenario } from './scenarios.ts';

/**
 * Election timeouts until a failed leader is replaced: two until CheckQuorum fires or a stalled
 * leader's transfer has failed, and two for each of three elections, since votes can split.
 */
const FAILOVER_TIMEOUTS = 2 + 3 * 2;

/**
 * In a cluster with a legacy member, a write may fail if an election or a leadership transfer ends
 * within this many election timeouts of its start: an unbound proposal is never repeated.
 */
const LEGACY_GRACE_TIMEOUTS = FAILOVER_TIMEOUTS;

/** A write waits for the sync in progress and for its own, in the WAL and in a full backend. */
const SYNCS_PER_WRITE = 4;

/** A stalled leader stays until its stall is this many times the wait of its successor's voters. */
const STALL_PER_WAIT = 4;

/**
 * Four voters take turns in a round of two heartbeat intervals. A candidate that lacks a vote waits
 * out one whole round, and campaigns again in the next. One more interval covers the votes.
 */
const QUICK_ELECTION_HEARTBEATS = 2 * 2 + 1;

export interface Bounds {
  readonly electionMs: number;
  /** From an election until every follower knows the leader: one heartbeat. */
  readonly announceMs: number;
  /** For a read or write under a stable leader, which has no timeout to wait for. */
  readonly steadyMs: number;
  /** For a request during a failover, and for a renewal, which may wait for a sick leader's disk. */
  readonly failoverMs: number;
  readonly graceMs: number;
  /**
   * A renewal of a lease that a stalled leader cannot apply waits for the successor. If that needs a
   * slow voter, the renewal may time out until this long after the fault.
   */
  readonly slowFailoverMs: number;
  /** For an election after a leader's exit, which waits for no election timer. */
  readonly quickElectionMs: number;
  /** From the end of a lease's TTL to its revocation, or to an election that restarts the TTL. */
  readonly expiryMs: number;
  /** The TTLs that clients choose from; often the shortest that members grant. */
  readonly ttlsS: readonly number[];
  readonly ttlMsMax: number;
  /** The earliest that a member times a request out, by the simulation's clock. */
  readonly requestTimeoutMs: number;
  /** Clients wait for longer than members do, so that each failure is a member's. */
  readonly clientTimeoutMs: number;
}

export function boundsOf(
  options: MemberOptions,
  { syncMs, successorWaitMs = 0 }: Scenario,
  hasLegacy: boolean,
): Bounds {
  const electionMs = electionTimeoutMs(options);
  const diskMs = SYNCS_PER_WRITE * syncMs;
  const failoverMs = FAILOVER_TIMEOUTS * electionMs + diskMs + STALL_PER_WAIT * successorWaitMs;
  const ttlsS = [0, 0, 1, 2].map((moreS) => leaseTtlSMin(options) + moreS);
  return {
    ttlsS,
    ttlMsMax: 1000 * Math.max(...ttlsS),
    electionMs,
    announceMs: options.heartbeatIntervalMs,
    steadyMs: electionMs + diskMs,
    failoverMs,
    slowFailoverMs: successorWaitMs > 0 ? failoverMs : 0,
    graceMs: hasLegacy ? LEGACY_GRACE_TIMEOUTS * electionMs : 0,
    quickElectionMs: hasLegacy
      ? failoverMs
      : QUICK_ELECTION_HEARTBEATS * options.heartbeatIntervalMs,
    // A new leader adds an election timeout to each lease, and may fail just before its expiry.
    expiryMs: electionMs + EXPIRY_LOOP_MS + failoverMs,
    requestTimeoutMs: requestTimeoutMs(options) / CLOCK_RATE_MAX,
    clientTimeoutMs: requestTimeoutMs(options) + electionMs,
  };
}
