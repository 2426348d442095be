/** Ports of the loop around raft: the rest of the member, the log on disk, time. */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { PeerTransport } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Entry, Message, SnapshotMetadata } from '../../../pb/index.ts';
import type { Raft, SoftState } from '../../../raft/index.ts';
import type { LogWriter } from '../../../wal/index.ts';
import type { LoggedRequest } from '../../apply/requests.ts';
import type { RequestIds } from './request-ids.ts';

/** The replicated state, as the node applies committed entries to it. */
export interface EntrySink {
  /**
   * Applies the next entry and tells raft. `known` is the request that the entry was made from, if
   * this member made it: it need not be decoded then.
   */
  apply(entry: Entry, nowMs: number, known: LoggedRequest | undefined): void;
  /**
   * False while too much of the state is not on disk yet: applying has to wait. The owner of the
   * state calls {@link MemberNode.wake} when there is room again.
   */
  readonly hasRoom: boolean;
}

/** Puts a snapshot of another member in the place of this member's state. */
export interface SnapshotInstaller {
  /** Whether the database that belongs to the snapshot at `index` has come, and is on disk. */
  has(index: LogIndex): boolean;
  /**
   * Installs that database, and calls `done` in the turn in which it becomes the member's state.
   * The log has to begin at the snapshot by now.
   */
  install(metadata: SnapshotMetadata, done: () => void): void;
}

export interface MemberNodePorts {
  /** Runs the applying of several entries, whose events may reach watchers together. */
  readonly coalesce: (apply: () => void) => void;
  readonly raft: Raft;
  readonly log: LogWriter;
  /** The state that entries are applied to now; another one when a snapshot was installed. */
  readonly entries: () => EntrySink;
  /** Installs snapshots; undefined for a member that takes in none. */
  readonly states: SnapshotInstaller | undefined;
  /** Takes messages to other members. */
  readonly transport: Pick<PeerTransport<Message>, 'send'>;
  /** Gives each round of reads an id that no other member uses. */
  readonly ids: RequestIds;
  /** Membership changes that wait for raft to take them. */
  readonly confChanges: { offerTo(raft: Raft): void };
  readonly scheduler: Scheduler;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when leadership or the known leader changes; `former` led before, 0 if nobody did. */
  readonly onSoftState: (state: SoftState, former: MemberId) => void;
  /** Called when the member cannot go on; it then stops this node. */
  readonly fatal: (error: unknown) => void;
}

export interface MemberNodeOptions {
  readonly requestTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}
