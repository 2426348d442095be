/**
 * The transport for raft messages: etcd's HTTP streams in a real cluster, a queue with seeded
 * faults in the simulator. `Message` is raft's message type, and opaque to this interface.
 *
 * Delivery is at most once, with no ordering between message types, which is enough for raft.
 * Losses that the transport detects are reported through {@link PeerEvents.unreachable}.
 */
import type { MemberId } from '../ids.ts';

/** Calls never block and never throw; those after `stop` do nothing. */
export interface PeerTransport<Message> {
  /**
   * Sends each message to its recipient, and takes ownership of the messages. A message that cannot
   * be queued is dropped and its recipient reported unreachable; a message to an unknown member is
   * dropped silently. Of several append responses to one member in a batch, only the last is sent,
   * because it supersedes the others.
   */
  send(messages: readonly Message[]): void;
  /** Adds a cluster member with at least one peer URL. A no-op if `id` is already a peer. */
  addPeer(id: MemberId, urls: readonly string[]): void;
  /**
   * Adds a sender that is not in the local member list, so that responses can reach it. The local
   * list may be out of date.
   */
  addRemote(id: MemberId, urls: readonly string[]): void;
  updatePeer(id: MemberId, urls: readonly string[]): void;
  removePeer(id: MemberId): void;
  removeAllPeers(): void;
  /** The monotonic time, in ms, at which the peer became reachable; undefined if unreachable. */
  activeSince(id: MemberId): number | undefined;
  /**
   * Whether the peer has announced support for the failover protocol of decision 0025. The result
   * can be stale, but a term-bound proposal is never delivered to a process without that support.
   */
  supportsFailover(id: MemberId): boolean;
  /**
   * Whether each reachable peer {@link supportsFailover}, and has streams in both directions. Frequent
   * heartbeats are cheap only then: the pipeline carries few messages, and etcd repeats appends for each.
   */
  readonly isFullyStreamed: boolean;
  /** The number of peers reachable now. */
  readonly activePeers: number;
  /** Closes all connections, and resolves when nothing is in flight. No events fire afterwards. */
  stop(): Promise<void>;
}

/** Events that the transport reports to its member, each in a separate event loop turn. */
export interface PeerEvents<Message> {
  /** Messages for this member from one connection, in order. The receiver owns their bytes. */
  received(messages: readonly Message[]): void;
  /** A message to `id` was lost. */
  unreachable(id: MemberId): void;
  /** `id` seems to have exited: all streams, both ways, have closed, and a dial has failed. Once. */
  gone(id: MemberId): void;
  /** A snapshot transfer to `id` has finished; `isSaved` is false if it failed. */
  snapshotSent(id: MemberId, isSaved: boolean): void;
  /** A peer reports that this member was permanently removed from the cluster. */
  removed(): void;
  /** `id` is reachable (again). */
  becameActive(id: MemberId): void;
}

/** `bbolt`: etcd's database file. `rows`: the row stream, which only etcd-ts members accept. */
export type SnapshotFormat = 'bbolt' | 'rows';

/** Supplies the database for an outgoing snapshot message, and stores an incoming one. */
export interface SnapshotExchange<Message> {
  /**
   * Called before a snapshot message is sent. The returned message replaces it, and may be for a
   * newer snapshot. Rejects if no snapshot is available; the message is then treated as lost.
   */
  open(message: Message, format: SnapshotFormat): Promise<OutgoingSnapshot<Message>>;
  /**
   * Saves the database that came with `message`; resolves when it is on disk. The message itself
   * is delivered after that. `body` throws when the sender aborts, and then nothing is kept.
   */
  save(message: Message, body: AsyncIterable<Uint8Array>, format: SnapshotFormat): Promise<void>;
}

export interface OutgoingSnapshot<Message> {
  readonly message: Message;
  /** The database, of unknown length. Consume each chunk before requesting the next. */
  readonly body: AsyncIterable<Uint8Array>;
  /** Called once when the transfer completes or is aborted. `body` is not read afterwards. */
  close(): Promise<void>;
}
