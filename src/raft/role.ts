/**
 * The roles of a member in its term, each with the state that only this role has (Raft §5.1, figure
 * 4).
 */
import type { LogIndex, MemberId } from '../base/ids.ts';
import type { Entry } from '../pb/index.ts';
import type { Progress } from './progress.ts';
import type { ReadOnlyQueue, ReadRequest } from './read-only-queue.ts';

/** The member ID that means "none", like etcd's `raft.None`. */
export const NO_MEMBER: MemberId = 0n;

export type RoleName = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export interface FollowerRole {
  readonly name: 'follower';
  /** The leader of this term; NO_MEMBER until it is known. */
  leader: MemberId;
}

/** Checks whether it could win the next term, without changing its term or vote (thesis §9.6). */
export interface PreCandidateRole {
  readonly name: 'pre-candidate';
  /**
   * Responses by member, true if granted. Includes its own from the start, since pre-votes are not
   * persisted.
   */
  readonly votes: Map<MemberId, boolean>;
  /** Its undecided candidacy in the current term, which votes from slow disks can still win. */
  readonly candidacy: CandidateRole | undefined;
}

export interface CandidateRole {
  readonly name: 'candidate';
  /** Responses by member, true if granted. Its own vote is added once it is persisted. */
  readonly votes: Map<MemberId, boolean>;
}

/** Maximum number of queued forwarded configuration changes. Further ones are dropped. */
export const QUEUED_CONF_CHANGES_MAX = 64;

export type ConfChangeEntry = Pick<Entry, 'data' | 'type'>;

export interface LeaderRole {
  readonly name: 'leader';
  /** Progress of each voter and learner, including the leader while it is a member. */
  readonly progress: Map<MemberId, Progress>;
  /** Index of the first entry of this term. Committing it commits all earlier entries (§5.4.2). */
  readonly termStart: LogIndex;
  /** No configuration change is accepted until this index is applied (one at a time, §6). */
  pendingConfChange: LogIndex;
  /** Forwarded configuration changes that arrived while another was pending, oldest first. */
  readonly queuedConfChanges: ConfChangeEntry[];
  /**
   * Target of the leadership transfer, or NO_MEMBER. Proposals are dropped during a transfer
   * (thesis §3.10).
   */
  transferee: MemberId;
  readonly reads: ReadOnlyQueue;
  /** Reads that arrived before the first commit of this term (etcd's pendingReadIndexMessages). */
  readonly earlyReads: ReadRequest[];
}

export type Role = FollowerRole | PreCandidateRole | CandidateRole | LeaderRole;
