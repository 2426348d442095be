/** The interface of a member to the gRPC services (`src/member/api`). */

import type { AuthStore } from '../../auth/index.ts';
import type { LeaseId, LogIndex, MemberId, Revision, Term } from '../../base/ids.ts';
import type { GarbageScope } from '../../base/ports/backend.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { type ErrorScope, type LogFields } from '../../base/ports/logger.ts';
import type { Lessor } from '../../lease/index.ts';
import type { Store } from '../../mvcc/index.ts';
import type { ResponseHeader } from '../../pb/index.ts';
import type { Outcome, RequestKind, RequestOf } from '../apply/requests.ts';
import type { SpaceCheck } from '../apply/space-cost.ts';
import type { Alarms } from '../cluster/alarms.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { MemberMeters } from '../meters/member-meters.ts';
import type { StateSnapshot } from '../state-transfer/state-snapshot.ts';
import type { LogTail } from './catch-up/log-tail.ts';
import type { PeerHash } from './corruption/peer-hashes.ts';
import type { DivergenceCheck } from './divergence/divergence-check.ts';
import type { VerdictKeeper } from './divergence/verdict-keeper.ts';
import type { HealthConditions } from './health/conditions.ts';
import type { Health } from './health/health.ts';
import type { Redirection } from './health/redirection.ts';
import type { LeaderPriority } from './leadership/leader-priority.ts';
import type { TransferDone } from './leadership/leadership.ts';
import type { Leases } from './leases/leases.ts';
import type { WaitingRead } from './node/reads.ts';
import type { Reconfiguration } from './peers/reconfiguration.ts';
import type { V2Protection } from './state/v2-protection.ts';
import type { Requester } from './writes/writes.ts';

/** This member's view of the raft term, leader and log indexes. */
export interface RaftStatus {
  readonly term: Term;
  /** 0 when no leader is known. */
  readonly leader: MemberId;
  readonly isLeader: boolean;
  readonly committedIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** Whether any linearizable read is waiting. */
  readonly hasReads: boolean;
}

export interface MemberView {
  // Do not keep `store`, `lessor`, `cluster`, `alarms` or `auth` across event loop turns:
  // installing a snapshot replaces all five.
  readonly store: Store;
  readonly lessor: Lessor;
  readonly cluster: Cluster;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  readonly v2Protection: Omit<V2Protection, 'load'>;
  readonly raft: RaftStatus;
  readonly conditions: Readonly<HealthConditions>;
  readonly clock: Clock;
  readonly meters: MemberMeters;
  readonly reconfiguration: Reconfiguration;
  readonly leases: Leases;
  readonly divergence: Pick<
    DivergenceCheck,
    'respond' | 'settledSummary' | 'compaction' | 'isCompared'
  >;
  readonly verdict: Pick<VerdictKeeper, 'isDiverged' | 'defersToPeers' | 'differing'>;
  readonly etcdPeers: {
    readonly awaitsVoterCheck: boolean;
    checkAuthEnable(done: (reason: string | undefined) => void): void;
    votersHash(revision: Revision): Promise<PeerHash | undefined>;
  };
  readonly redirection: Pick<Redirection, 'cause'>;
  readonly health: Health;
  readonly leaderPriority: Pick<LeaderPriority, 'priority' | 'report'>;
  readonly logTail: Pick<LogTail, 'report'>;
  /** An operator's leadership transfer to the voter `to`. `done` is called once. */
  moveLeader(to: MemberId, done: TransferDone): void;
  /**
   * Proposes a write. `done` is called once, with the result of applying it locally or with an
   * error. A client's write that is lost in a leader change is proposed again.
   */
  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    requester?: Requester,
  ): void;
  /** Runs `read` once every write acknowledged before this call is applied locally (ReadIndex). */
  linearizable(read: WaitingRead): void;
  /** Runs `read` once all currently committed entries are applied. */
  whenApplied(read: WaitingRead): void;
  /** Generates a positive, unused lease ID, for a grant that specifies none. */
  newLeaseId(): LeaseId;
  /** The backend's size on disk: etcd's `dbSize` and `dbSizeInUse`. */
  readonly size: { readonly totalBytes: number; readonly inUseBytes: number };
  /** Must be checked before proposing a request that adds data. */
  readonly quota: SpaceCheck & {
    /** The quota; negative for none. */
    readonly bytes: number;
    /** Raises the NOSPACE alarm; `done` is called when that is applied, or has failed. */
    raiseAlarm(done: () => void): void;
  };
  /** Reclaims the disk space of removed rows; by default, of all. */
  defragment(scope?: GarbageScope): Promise<void>;
  /** A snapshot that includes all entries applied so far. The caller must close it. */
  stateSnapshot(): Promise<StateSnapshot>;
  /** Halts the member after an internal error or a disk failure. */
  fatal(error: unknown): void;
  /** Reports an error for which a request has no status: a bug, or a failure such as a lost thread. */
  requestFailed(error: unknown): void;
  /** Reports a bug outside the replicated state. Only a backend failure among them halts the member. */
  contain(scope: ErrorScope, error: unknown, fields?: LogFields): void;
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
 * Completes the response header of an applied write. The applier sets only the revision, and leaves
 * it 0 if the write created none; the current revision is used then.
 */
export function completeHeader(
  member: MemberView,
  header: ResponseHeader | undefined,
): ResponseHeader {
  const revision = header?.revision ?? 0;
  return fullHeader(member, revision === 0 ? undefined : revision);
}

/** Resolves to whether the member has applied all that was committed before the call. */
export function catchUp(member: Pick<MemberView, 'linearizable'>): Promise<boolean> {
  return new Promise((resolve) =>
    member.linearizable({ run: () => resolve(true), fail: () => resolve(false) }),
  );
}
