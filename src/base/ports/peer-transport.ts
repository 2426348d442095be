/**
 * How members talk to one another: over etcd's HTTP streams in a real cluster, over a queue with
 * seeded faults in the simulator. `Message` is raft's; this port only carries it.
 *
 * Delivery is at most once and in no guaranteed order between kinds of messages: raft asks for no
 * more. What is lost is told where the transport knows of it ({@link PeerEvents.unreachable}).
 */
import type { MemberId } from '../ids.ts';

/** Calls never block and never throw; those after `stop` do nothing. */
export interface PeerTransport<Message> {
  /**
   * Sends each message to the member it is addressed to. One that cannot be queued is dropped and
   * its receiver reported unreachable; one to a member that nobody has named is dropped silently.
   * The messages belong to the transport from now on. Of several append answers in one batch to
   * one member the last is sent: it says what the others say.
   */
  send(messages: readonly Message[]): void;
  /**
   * Adds a member of the cluster. `urls` are its peer URLs, at least one; a known id stays as it
   * is.
   */
  addPeer(id: MemberId, urls: readonly string[]): void;
  /**
   * Adds a sender that is no member as far as this one knows, so that it gets answers: it may know
   * of a newer membership.
   */
  addRemote(id: MemberId, urls: readonly string[]): void;
  updatePeer(id: MemberId, urls: readonly string[]): void;
  removePeer(id: MemberId): void;
  removeAllPeers(): void;
  /** Monotonic milliseconds since when the peer is reachable; undefined while it is not. */
  activeSince(id: MemberId): number | undefined;
  /**
   * Whether the peer has announced that it follows decision 0025. That can be outdated, but a bound
   * proposal is never delivered to a process that does not.
   */
  supportsFailover(id: MemberId): boolean;
  /** Peers that are reachable now. */
  readonly activePeers: number;
  /**
   * Ends all connections; resolves when nothing is under way any more. Nothing is reported after.
   */
  stop(): Promise<void>;
}

/** The news that a transport tells its member, each call in a turn of its own. */
export interface PeerEvents<Message> {
  /**
   * Messages to this member, in the order of one connection; their bytes belong to the receiver.
   */
  received(messages: readonly Message[]): void;
  /** A message to `id` was lost. */
  unreachable(id: MemberId): void;
  /** All streams from `id` have closed, and it refuses connections. Once for each such loss. */
  gone(id: MemberId): void;
  /** The snapshot that was sent to `id` is saved there, or was lost. */
  snapshotSent(id: MemberId, isSaved: boolean): void;
  /** A peer says that this member was removed from the cluster for ever. */
  removed(): void;
  /** `id` is reachable (again). */
  becameActive(id: MemberId): void;
}

/** `bbolt`: etcd's database file. `rows`: the row stream, which only etcd-ts members accept. */
export type SnapshotFormat = 'bbolt' | 'rows';

/** Where the database that goes with a snapshot message comes from and goes to. */
export interface SnapshotExchange<Message> {
  /**
   * Called when a snapshot message is about to leave. What is sent in its place may be newer.
   * Rejects when there is none; the message then counts as lost.
   */
  open(message: Message, format: SnapshotFormat): Promise<OutgoingSnapshot<Message>>;
  /**
   * Saves the database that came with `message`; resolves when it is on disk. The message itself
   * is delivered after that. `body` throws when the sender breaks off, and then nothing is kept.
   */
  save(message: Message, body: AsyncIterable<Uint8Array>, format: SnapshotFormat): Promise<void>;
}

export interface OutgoingSnapshot<Message> {
  readonly message: Message;
  /**
   * The database; its length is not known before its end. A chunk is consumed before the next is
   * asked for.
   */
  readonly body: AsyncIterable<Uint8Array>;
  /** Called once when the snapshot is sent or given up; `body` is not read any more. */
  close(): Promise<void>;
}
