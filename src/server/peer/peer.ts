/** The connections to one other member, and the choice of a connection for each message. */
import type { MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { MemberUrl } from '../../member/config/member-url.ts';
import { type Message, MessageType } from '../../pb/index.ts';
import { Pipeline } from './dial/pipeline.ts';
import { Prober } from './dial/prober.ts';
import { SnapshotSender } from './dial/snapshot-sender.ts';
import { StreamReader } from './dial/stream-reader.ts';
import { UrlPicker } from './dial/url-picker.ts';
import type { PeerContext, PeerView } from './peer-context.ts';
import type { PeerStatus } from './peer-status.ts';
import { StreamRequests } from './stream-requests.ts';
import { type StreamSink, StreamWriter } from './stream-writer.ts';
import { isBoundProposal } from './wire/bound-proposals.ts';
import { STREAM_KINDS, type StreamKind } from './wire/stream-codec.ts';

/**
 * A POST that fails costs far more than a heartbeat on a stream. So a peer in dial backoff is sent one
 * heartbeat of this many, which is less than the five that the shortest election timeout has.
 */
export const HEARTBEATS_PER_POST = 4;

/** A cluster member, with streams in both directions and the pipeline as a fallback. */
export class Peer {
  readonly requests: StreamRequests;
  readonly #view: PeerView;
  readonly #context: PeerContext;
  readonly #picker: UrlPicker;
  readonly #writers: Readonly<Record<StreamKind, StreamWriter>>;
  readonly #readers: readonly StreamReader[];
  readonly #pipeline: Pipeline;
  readonly #snapshots: SnapshotSender;
  readonly #prober: Prober;
  /** Whether the reader of the current `message` stream accepts bound proposals. */
  #streamSupportsFailover = false;
  #heartbeatsWhileAway = 0;

  /** Starts dialling both streams immediately. */
  constructor(view: PeerView, urls: readonly MemberUrl[], context: PeerContext) {
    this.#view = view;
    this.#context = context;
    this.#picker = new UrlPicker(urls);
    this.#writers = {
      msgapp: new StreamWriter('msgapp', view, context),
      message: new StreamWriter('message', view, context),
    };
    this.#pipeline = new Pipeline(view, this.#picker, context);
    this.#snapshots = new SnapshotSender(view, this.#picker, context);
    this.requests = new StreamRequests(this.#writers.message, context);
    this.#prober = new Prober(view, urls, this.requests, context);
    const shared = { picker: this.#picker, requests: this.requests };
    this.#readers = STREAM_KINDS.map((kind) => new StreamReader(kind, view, shared, context));
    for (const reader of this.#readers) reader.start();
    view.status.onContact = () => this.#endBackoff();
  }

  get id(): MemberId {
    return this.#view.id;
  }

  get status(): PeerStatus {
    return this.#view.status;
  }

  /**
   * Queues a message, or drops it if the queue is full. {@link flush} sends the queued messages.
   */
  send(message: Message): void {
    if (message.type === MessageType.MsgSnap) {
      this.#snapshots.send(message);
      return;
    }
    if (message.type === MessageType.MsgHeartbeat && this.#skipsHeartbeat()) {
      this.#view.counters.sentFailures++;
      return;
    }
    const writer = this.#writerFor(message);
    const isQueued = writer === undefined ? this.#pipeline.send(message) : writer.queue(message);
    if (!isQueued) this.#reportDropped(message);
  }

  #skipsHeartbeat(): boolean {
    const isAway = this.status.isDown && this.#readers.every(({ isInBackoff }) => isInBackoff);
    return isAway && this.#heartbeatsWhileAway++ % HEARTBEATS_PER_POST !== 0;
  }

  flush(): void {
    this.#writers.msgapp.flush();
    this.#writers.message.flush();
  }

  /** Attaches a stream that the peer has dialled. Messages to the peer are written to `sink`. */
  attach(kind: StreamKind, sink: StreamSink, supportsFailover: boolean): void {
    this.status.supportsFailover = supportsFailover;
    if (kind === 'message') this.#streamSupportsFailover = supportsFailover;
    this.#writers[kind].attach(sink);
  }

  update(urls: readonly MemberUrl[]): void {
    this.#picker.update(urls);
    this.#prober.update(urls);
    this.#endBackoff();
  }

  #endBackoff(): void {
    for (const reader of this.#readers) reader.endBackoff();
  }

  async stop(): Promise<void> {
    // First, so that closing the streams does not report the peer gone.
    this.#view.status.forget();
    this.requests.stop();
    for (const reader of this.#readers) reader.stop();
    for (const writer of Object.values(this.#writers)) writer.stop();
    this.#prober.stop();
    this.#pipeline.stop();
    this.#view.boundedLog.flush();
    await this.#snapshots.stop();
  }

  checkInvariants(): void {
    for (const writer of Object.values(this.#writers)) writer.checkInvariants();
  }

  /** The stream for a message; undefined if no suitable stream is attached. */
  #writerFor(outgoing: Message): StreamWriter | undefined {
    const { msgapp, message } = this.#writers;
    if (isBoundProposal(outgoing) && !this.#streamSupportsFailover) return undefined;
    if (outgoing.type === MessageType.MsgApp && msgapp.isWorking) return msgapp;
    return message.isWorking ? message : undefined;
  }

  #reportDropped({ type, from }: Message): void {
    const { id, status, counters, boundedLog } = this.#view;
    counters.sentFailures++;
    this.#context.events.unreachable(id);
    boundedLog.warn('dropped internal Raft message since sending buffer is full', {
      'message-type': messageTypeName(type),
      'local-member-id': hexId(this.#context.identity.memberId),
      from: hexId(from),
      'remote-peer-id': hexId(id),
      'remote-peer-active': status.isActive,
    });
  }
}

/**
 * A sender that is not in the local membership, possibly because the local raft log lags. It is
 * reached only through the pipeline, which is enough for it to help this member catch up.
 */
export class Remote {
  readonly #view: PeerView;
  readonly #context: PeerContext;
  readonly #pipeline: Pipeline;

  constructor(view: PeerView, urls: readonly MemberUrl[], context: PeerContext) {
    this.#view = view;
    this.#context = context;
    this.#pipeline = new Pipeline(view, new UrlPicker(urls), context);
  }

  send(message: Message): void {
    // Never send the database to a non-member.
    if (message.type === MessageType.MsgSnap) {
      this.#context.events.snapshotSent(this.#view.id, false);
    } else if (!this.#pipeline.send(message)) {
      this.#view.counters.sentFailures++;
      this.#view.boundedLog.warn(
        'dropped Raft message since sending buffer is full (overloaded network)',
        {
          'message-type': messageTypeName(message.type),
          'local-member-id': hexId(this.#context.identity.memberId),
          'remote-peer-id': hexId(this.#view.id),
          'remote-peer-active': this.#view.status.isActive,
        },
      );
    }
  }

  stop(): void {
    this.#pipeline.stop();
    this.#view.status.forget();
  }
}

const TYPE_NAMES = new Map<MessageType, string>(
  Object.entries(MessageType).map(([name, type]) => [type, name]),
);

/** The name of a message type for logging, such as `MsgApp`, or its number if it is unknown. */
export function messageTypeName(type: MessageType): string {
  return TYPE_NAMES.get(type) ?? String(type);
}
