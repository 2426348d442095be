/**
 * Keeps a leader that is outvoted, or in a tie, from overwriting a follower's state, which may be
 * the correct one.
 */

import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { runningMsSince } from '../../../base/running-time.ts';
import { hexId } from '../../cluster/member.ts';

/**
 * During a tie, the snapshot is sent anyway once the cluster has needed this follower for its
 * quorum for this many election timeouts. A shorter outage may just be another voter's restart.
 */
const NEEDED_TIMEOUTS = 5;
/**
 * While a snapshot is withheld, the interval between attempts to send entries instead. Each attempt
 * can scan the WAL.
 */
export const HOLD_RETRY_MS = 10_000;

/**
 * How far this member's state can be trusted; docs/corruption.md has the state diagram.
 *
 * - `tied`: the member has found a tie while it served, and keeps serving.
 * - `tiedAndRejecting`: it has started into a tie, or has auto-repair, and so rejects clients.
 * - `outvoted`: by either check. The member rejects clients.
 */
export type StateTrust = 'trusted' | 'tied' | 'tiedAndRejecting' | 'outvoted';

const REASONS = {
  tied: "this member's state differs from another voter's, and no quorum has decided which is right; remove the member with the wrong data",
  tiedAndRejecting:
    'voters have different data, and no quorum agrees on one version; start any member that is down. If the tie remains, rebuild the cluster from a member that has the right data (docs/guide/lost-quorum.md)',
  outvoted:
    "this member's state may have diverged; start a member that has the right data. If all such members are lost, rebuild the cluster from the member that waits for this snapshot (docs/guide/lost-quorum.md)",
};

export interface SnapshotHoldPorts {
  readonly trust: () => StateTrust;
  /** Whether `id` is a voter, and too few others keep up to make a quorum. */
  readonly isNeeded: (id: MemberId) => boolean;
  readonly electionTimeoutMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Decides whether the snapshot that one follower needs is sent or withheld. */
export class SnapshotHold {
  readonly #to: MemberId;
  readonly #ports: SnapshotHoldPorts;
  #retryMs: number | undefined;
  #neededSinceMs: number | undefined;

  constructor(to: MemberId, ports: SnapshotHoldPorts) {
    this.#to = to;
    this.#ports = ports;
  }

  /** `retry` means: withhold the snapshot, and try again to send entries instead. */
  decide(): 'send' | 'withhold' | 'retry' {
    const { isNeeded, electionTimeoutMs, clock, logger } = this.#ports;
    const trust = this.#ports.trust();
    if (trust === 'trusted') return 'send';
    const nowMs = clock.monotonicMs();
    this.#neededSinceMs = isNeeded(this.#to) ? (this.#neededSinceMs ?? nowMs) : undefined;
    const neededMs = runningMsSince(clock, this.#neededSinceMs ?? nowMs);
    if (trust === 'tied' && neededMs >= NEEDED_TIMEOUTS * electionTimeoutMs) return 'send';
    if (nowMs < (this.#retryMs ?? 0)) return 'withhold';
    this.#retryMs = nowMs + HOLD_RETRY_MS;
    logger.warn('withholding a snapshot', { member: hexId(this.#to), reason: REASONS[trust] });
    return 'retry';
  }
}
