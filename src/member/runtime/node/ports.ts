/** The dependencies of `MemberNode`: raft, the WAL, the state machine, the transport and time. */
import type { LogIndex } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { PeerTransport } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Entry, Message, Snapshot } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import type { LogWriter } from '../../../wal/index.ts';
import type { MemberEvents } from '../member-events.ts';
import type { RequestIds } from './request-ids.ts';
import type { RoundPacerPorts } from './round-pacer.ts';

/** The state machine, as the Ready loop sees it. */
export interface EntrySink {
  /**
   * Applies the next committed entry and calls `raft.applied`. An entry that deletes many keys,
   * or needs a value from the disk, is finished in later turns.
   */
  apply(entry: Entry, nowMs: number): void;
  /**
   * Announces that the entries from `start` come next. If the current entry is waiting for values
   * from the disk, the values that these entries need are read meanwhile.
   */
  prefetch(entries: readonly Entry[], start: number): void;
  /**
   * Backpressure from the backend: false while too many applied changes are unflushed, and while an
   * entry is unfinished. No entry is applied then, and the owner must call `MemberNode.wake`
   * afterwards.
   */
  readonly hasRoom: boolean;
}

/** Replaces this member's state machine with a snapshot received from the leader. */
export interface SnapshotInstaller {
  /** Whether the database of the snapshot at `index` has been received and is on disk. */
  has(index: LogIndex): boolean;
  /**
   * Installs that database, and calls `done` in the turn in which it becomes the state machine. The
   * WAL must already cover its index, by a snapshot record or by entries: a member whose
   * backend is ahead of its WAL fails to start.
   */
  install(snapshot: Snapshot, done: () => void): void;
}

export interface MemberNodePorts extends Pick<RoundPacerPorts, 'mayOverlap'> {
  /** Runs `apply`, and lets the watch hub deliver the events of all its entries together. */
  readonly coalesce: (apply: () => void) => void;
  readonly raft: Raft;
  readonly log: LogWriter;
  /** Returns the current state machine. Installing a snapshot replaces it. */
  readonly entries: () => EntrySink;
  /** Undefined for a member that accepts no snapshots: it drops every MsgSnap. */
  readonly states: SnapshotInstaller | undefined;
  readonly transport: Pick<PeerTransport<Message>, 'send' | 'supportsFailover'>;
  /** The source of ReadIndex request contexts, which must differ between members. */
  readonly ids: RequestIds;
  readonly events: MemberEvents;
  /**
   * The steps of a turn that other parts own: `Writes.proposeQueued` and
   * `Leases.confirmLeadership`.
   */
  readonly proposeQueued: () => void;
  readonly confirmLeadership: () => void;
  /** The WAL has synced more of the raft log. */
  readonly onPersisted: () => void;
  /** Whether the WAL has made no progress for an election timeout (NODE-I32). */
  readonly isWalStalled: () => boolean;
  /** The leader has responded to a ReadIndex request. */
  readonly onReadIndex: (requestId: bigint, index: LogIndex) => void;
  readonly scheduler: Scheduler;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called on an unrecoverable error, such as a failed WAL write. The callee stops this node. */
  readonly fatal: (error: unknown) => void;
}

export interface MemberNodeOptions {
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}
