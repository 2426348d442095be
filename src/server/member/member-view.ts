/** The member as the services see it that run in it (`src/server/api`). */

import type { AuthStore } from '../../auth/index.ts';
import type { LeaseId, LogIndex, MemberId, Revision, Term } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Lessor } from '../../lease/index.ts';
import type { Store } from '../../mvcc/index.ts';
import type { ResponseHeader } from '../../pb/index.ts';
import type { Outcome, RequestKind, RequestOf } from '../apply/requests.ts';
import type { SpaceCheck } from '../apply/space-cost.ts';
import type { Alarms } from '../cluster/alarms.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { MemberMeters } from '../meters/member-meters.ts';
import type { StateSnapshot } from '../snapshot/state-snapshot.ts';
import type { HealthConditions } from './health-conditions.ts';
import type { Requester } from './node/local-proposals.ts';
import type { WaitingRead } from './node/reads.ts';
import type { UnappliedLeases } from './node/unapplied-leases.ts';
import type { LeaderRequestHandler } from './peers/leader-requests.ts';
import type { TransferDone } from './peers/leader-transfer.ts';
import type { Leadership } from './peers/leadership.ts';
import type { Reconfiguration } from './peers/reconfiguration.ts';
import type { StallDetector } from './stall/stall-detector.ts';
import type { LeaseCheckpoints } from './tasks/lease-checkpoints.ts';

/** Where this member stands in the log, and who leads as far as it knows. */
export interface RaftStatus {
  readonly term: Term;
  /** 0 when no leader is known. */
  readonly leader: MemberId;
  readonly isLeader: boolean;
  readonly committedIndex: LogIndex;
  readonly appliedIndex: LogIndex;
}

export interface MemberView {
  // Never keep the next five beyond a turn, ask for them at each use: a snapshot of another member
  // may take the place of the whole state, and then there are new ones.
  readonly store: Store;
  readonly lessor: Lessor;
  readonly cluster: Cluster;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  readonly raft: RaftStatus;
  readonly conditions: Readonly<HealthConditions>;
  readonly clock: Clock;
  readonly meters: MemberMeters;
  readonly reconfiguration: Reconfiguration;
  /** To be asked before the leader renews a lease. */
  readonly leaseCheckpoints: Pick<LeaseCheckpoints, 'reset'>;
  readonly leadership: Pick<Leadership, 'confirm' | 'afterPredecessors'>;
  readonly unappliedLeases: Pick<UnappliedLeases, 'has'>;
  readonly stalls: Pick<StallDetector, 'stall' | 'recentWaitMs'>;
  /** Asks the leader, which may be this member, for what only a leader can tell. */
  readonly atLeader: Pick<LeaderRequestHandler, 'ask'>;
  /** Hands leadership over to a voter, as leader; `done` is called once. */
  moveLeader(to: MemberId, done: TransferDone): void;
  /**
   * Proposes a write to the cluster. `done` is called once, with the outcome when it is applied
   * here or with why it was not. A client's write that a leader change has lost is proposed again.
   */
  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    requester?: Requester,
  ): void;
  /** Runs `read` once this member's state is at least as new as now. */
  linearizable(read: WaitingRead): void;
  /** Runs `read` once everything committed by now is applied. */
  whenApplied(read: WaitingRead): void;
  /** A fresh lease id for a client that leaves the choice to us: positive, never used before. */
  newLeaseId(): LeaseId;
  /** Size of the state on disk: with, and without what removed rows still take. */
  readonly size: { readonly totalBytes: number; readonly inUseBytes: number };
  /** To be asked before a request that takes space is proposed. */
  readonly quota: SpaceCheck & {
    /** The quota; negative for none. */
    readonly bytes: number;
    /** Raises the NOSPACE alarm; `done` is called when that is applied, or has failed. */
    raiseAlarm(done: () => void): void;
  };
  /** Gives the space of removed rows back to the disk; resolves when that is done. */
  defragment(): Promise<void>;
  /** A snapshot with everything that is applied by now. The caller must close it. */
  stateSnapshot(): Promise<StateSnapshot>;
  /** Ends the member, after a bug of ours or a failure of the disk. */
  fatal(error: unknown): void;
  /** Logs an unexpected error of a request, or ends the member if `isFatal` says so. */
  requestFailed(error: unknown): void;
}

/** The header of a response; its revision is the current one unless given. */
export function fullHeader(member: MemberView, revision?: Revision): ResponseHeader {
  return {
    clusterId: member.cluster.id,
    memberId: member.cluster.localId,
    revision: revision ?? member.store.currentRevision,
    raftTerm: member.raft.term,
  };
}

/**
 * Completes the header of the response to an applied write. Applying knows the revision alone, and
 * leaves it 0 where the write made none: then it is the current one.
 */
export function completeHeader(
  member: MemberView,
  header: ResponseHeader | undefined,
): ResponseHeader {
  const revision = header?.revision ?? 0;
  return fullHeader(member, revision === 0 ? undefined : revision);
}
