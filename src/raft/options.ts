import type { LogIndex, MemberId, Term } from '../base/ids.ts';
import type { Logger } from '../base/ports/logger.ts';
import type { Random } from '../base/ports/random.ts';
import type { Entry, SnapshotMetadata } from '../pb/index.ts';
import type { EntryId } from './entry-buffer.ts';

export interface RaftOptions {
  readonly id: MemberId;
  /** A follower campaigns after a random timeout of [n, 2n) ticks without contact from a leader. */
  readonly electionTicks: number;
  /** Ticks between a leader's heartbeats; less than `electionTicks`. */
  readonly heartbeatTicks: number;
  /** PreVote: a member checks that it could win before it increments its term (thesis §9.6). */
  readonly preVote: boolean;
  /**
   * CheckQuorum: a leader steps down if no quorum was active for `electionTicks`, and members
   * ignore vote requests for that long after contact from a leader (thesis §6.2, §4.2.3).
   */
  readonly checkQuorum: boolean;
  /**
   * Maximum size of the entries in one append (etcd's MaxSizePerMsg). A larger entry is sent alone.
   */
  readonly appendBytesMax: number;
  /**
   * Maximum in-flight appends per follower (etcd's MaxInflightMsgs). Further ones wait for a
   * response.
   */
  readonly inflightMessagesMax: number;
  /**
   * Maximum size of the in-flight entries per follower (etcd's MaxInflightBytes). The last append
   * may exceed it.
   */
  readonly inflightBytesMax: number;
  /** Maximum size of the committed entries in one Ready. The rest comes in the next one. */
  readonly readyBytesMax: number;
  /**
   * Maximum size of the appended but unapplied entries. Further proposals are dropped as
   * `log-full`.
   */
  readonly unappliedBytesMax: number;
  /**
   * While its unpersisted entries are below this size, a member runs ahead of its WAL: it applies
   * committed entries at once, and asks its leader for more (RAFT-I15). 0 disables both.
   */
  readonly aheadBytesMax: number;
  /** Whether requests to the leader carry a `TermProof`, and whether a leader counts one (RAFT-I16). */
  readonly followerConfirmation: boolean;
  /**
   * Maximum pending ReadIndex requests on the leader. Further ones are dropped as `too-many-reads`.
   */
  readonly pendingReadsMax: number;
}

/** etcd's settings, and bounds for what it leaves unbounded. */
export const RAFT_DEFAULTS: Omit<RaftOptions, 'id'> = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  appendBytesMax: 1024 * 1024,
  inflightMessagesMax: 512,
  inflightBytesMax: 64 * 1024 * 1024,
  readyBytesMax: 16 * 1024 * 1024,
  unappliedBytesMax: 256 * 1024 * 1024,
  aheadBytesMax: 0,
  followerConfirmation: false,
  pendingReadsMax: 65_536,
};

/** Source of the snapshots for members that lack compacted entries. */
export interface SnapshotSource {
  /**
   * Index, term and ConfState of the snapshot that would be sent now; undefined if there is none.
   * It should be as recent as possible: it is usable only if the log contains every entry after it
   * and its ConfState includes the receiver. Its index must be applied on this member. The snapshot
   * that is eventually sent may be newer.
   */
  newest(): SnapshotMetadata | undefined;
}

/** At least one committed entry, and the term of the entry before them. */
export interface CompactedSpan {
  readonly logTerm: Term;
  readonly entries: readonly Entry[];
}

/** Source of the compacted entries, which a leader prefers to a snapshot. */
export interface CompactedLog {
  /** A follower that is probed before this index goes through {@link after} even for entries in memory. */
  readonly unprovenFloor: LogIndex;
  /**
   * Compacted entries after `index` for the follower `to`, or `in-memory` if it may have those of
   * the log. Undefined if it must get a snapshot. After `loading`, call {@link Raft.resumeAppends}
   * once the result has changed.
   */
  after(to: MemberId, index: LogIndex): CompactedSpan | 'in-memory' | 'loading' | undefined;
  /** The highest index at which the log can match one that has `hint`; `hint.index` if unknown. */
  findConflictByTerm(to: MemberId, hint: EntryId): LogIndex;
  /** `to` needs no compacted entries now. */
  release(to: MemberId): void;
}

export interface RaftPorts {
  /** Randomizes election timeouts. Each member needs its own stream. */
  readonly random: Random;
  /** If absent, followers that need compacted entries get only heartbeats. */
  readonly snapshots?: SnapshotSource;
  readonly compacted?: CompactedLog;
  readonly logger?: Logger;
}
