/**
 * Writes one message stream to one peer, as the long-lived response to that peer's GET. The
 * messages of one turn are sent in one write. Under backpressure they are queued here.
 */

import { assert } from '../../base/assert.ts';
import { BoundedLog } from '../../base/bounded-log.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import { runningMsSince } from '../../base/running-time.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { Message } from '../../pb/index.ts';
import type { PeerContext, PeerView } from './peer-context.ts';
import { AppendEncoder } from './wire/append-stream.ts';
import { FrameBuffer } from './wire/frame-buffer.ts';
import { messageEncoder } from './wire/message-stream.ts';
import { STREAM_NAME, type StreamEncoder, type StreamKind } from './wire/stream-codec.ts';

/** Maximum number of queued messages. Further messages are dropped. */
export const STREAM_QUEUE_MAX = 4096;
/**
 * Further messages are dropped once the queued entries reach this size. The message count alone
 * does not bound memory, since one MsgApp can carry 1 MiB.
 */
export const STREAM_QUEUE_BYTES_MAX: number = 64 * 1024 * 1024;
/** Encoding pauses once the sink buffers this many bytes. The remaining messages stay queued. */
const WRITE_AHEAD_BYTES = 1024 * 1024;
/** The link heartbeat interval: under a third of the reader's 5 s read timeout. */
export const HEARTBEAT_PERIOD_MS = 1600;
/** A connection that stays blocked for this long is considered broken. */
export const STREAM_WRITE_TIMEOUT_MS = 5000;

/** Shared by all streams: each writes its frames to the sink before it returns. */
const frames = new FrameBuffer();

/** The destination of a stream's bytes, normally the response to the peer's GET. */
export interface StreamSink {
  /** Bytes that are buffered and not yet sent. */
  readonly writableLength: number;
  /** Copies `bytes`. Returns false if the caller should wait for `drain` before it writes more. */
  write(bytes: Uint8Array): boolean;
  end(): unknown;
  destroy(): unknown;
  on(event: 'drain' | 'close', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
}

/** A connection that the peer has dialled, and its per-connection state. */
interface OutgoingConnection {
  readonly sink: StreamSink;
  readonly encoder: StreamEncoder;
  readonly heartbeat: Timer;
  /** The monotonic time at which backpressure began; undefined while the sink accepts writes. */
  blockedSinceMs: number | undefined;
  /** Whether a message has kept the stream alive since the last heartbeat period began. */
  hasSent: boolean;
}

export class StreamWriter {
  readonly #kind: StreamKind;
  readonly #peer: PeerView;
  readonly #context: PeerContext;
  /** Rate-limited per stream, since the peer's other streams log the same messages. */
  readonly #log: BoundedLog;
  #connection: OutgoingConnection | undefined;
  #queue: Message[] = [];
  #queuedBytes = 0;

  constructor(kind: StreamKind, peer: PeerView, context: PeerContext) {
    this.#kind = kind;
    this.#peer = peer;
    this.#context = context;
    this.#log = new BoundedLog(context.logger, context, 1);
    context.logger.info('started stream writer with remote peer', {
      'local-member-id': hexId(context.identity.memberId),
      'remote-peer-id': hexId(peer.id),
    });
  }

  /** Whether there is a connection to write to. */
  get isWorking(): boolean {
    return this.#connection !== undefined;
  }

  /** Switches to a new connection, and closes the previous one, if any. */
  attach(sink: StreamSink): void {
    // First, so that the peer is never without a stream in between.
    this.#peer.status.streamOpened();
    if (this.#detach('end')) {
      this.#warn('closed TCP streaming connection with remote peer');
    }
    const { scheduler } = this.#context;
    const connection: OutgoingConnection = {
      sink,
      encoder: this.#kind === 'msgapp' ? new AppendEncoder() : messageEncoder,
      heartbeat: scheduler.every(HEARTBEAT_PERIOD_MS, () => this.#sendHeartbeat(connection)),
      blockedSinceMs: undefined,
      hasSent: false,
    };
    this.#connection = connection;
    sink.on('drain', () => {
      connection.blockedSinceMs = undefined;
      if (this.#connection === connection) this.flush();
    });
    sink.on('error', (error) => this.#onConnectionLost(connection, error.message));
    sink.on('close', () => this.#onConnectionLost(connection, 'connection closed'));
    this.#peer.status.activate();
    this.#log.info('established TCP streaming connection with remote peer', this.#fields());
  }

  /** Queues a message until {@link flush}. Returns false if the queue is full. */
  queue(message: Message): boolean {
    assert(this.isWorking, 'a stream must be connected before it is written to');
    if (this.#queue.length >= STREAM_QUEUE_MAX || this.#queuedBytes >= STREAM_QUEUE_BYTES_MAX) {
      return false;
    }
    this.#queue.push(message);
    this.#queuedBytes += bytesOf(message);
    return true;
  }

  /** Writes queued messages until the sink buffers `WRITE_AHEAD_BYTES`. */
  flush(): void {
    const connection = this.#connection;
    if (connection === undefined || this.#queue.length === 0) return;
    const capacity = WRITE_AHEAD_BYTES - connection.sink.writableLength;
    let taken = 0;
    while (taken < this.#queue.length && frames.length < capacity) {
      const message = this.#queue[taken++] as Message;
      this.#queuedBytes -= bytesOf(message);
      connection.encoder.encode(message, frames);
    }
    if (taken === this.#queue.length) this.#queue = [];
    else this.#queue.splice(0, taken);
    // Appends can stop at any time, and the next heartbeat must not be a whole period late then.
    connection.hasSent = this.#kind === 'message';
    this.#write(connection);
  }

  stop(): void {
    if (this.#detach('end')) this.#warn('closed TCP streaming connection with remote peer');
    this.#log.flush();
    this.#context.logger.info('stopped TCP streaming connection with remote peer', this.#fields());
  }

  checkInvariants(): void {
    const bytes = this.#queue.reduce((total, message) => total + bytesOf(message), 0);
    assert(bytes === this.#queuedBytes, 'queuedBytes must match the queue');
    assert(
      this.isWorking || this.#queue.length === 0,
      'the queue must be empty without a connection',
    );
    assert(frames.length === 0, 'encoded frames must have been written');
  }

  #write(connection: OutgoingConnection): void {
    if (frames.length === 0) return;
    const bytes = frames.take();
    this.#peer.counters.sentBytes += bytes.length;
    if (connection.sink.write(bytes)) return;
    connection.blockedSinceMs ??= this.#context.clock.monotonicMs();
  }

  #sendHeartbeat(connection: OutgoingConnection): void {
    const { blockedSinceMs } = connection;
    if (blockedSinceMs === undefined) {
      if (!connection.hasSent) connection.encoder.heartbeat(frames);
      connection.hasSent = false;
      this.#write(connection);
    } else if (runningMsSince(this.#context.clock, blockedSinceMs) >= STREAM_WRITE_TIMEOUT_MS) {
      this.#onConnectionLost(connection, 'write timed out');
    }
  }

  #onConnectionLost(connection: OutgoingConnection, reason: string): void {
    if (this.#connection !== connection) return;
    const { status, counters } = this.#peer;
    this.#detach('destroy');
    counters.sentFailures++;
    status.deactivate({ action: 'write', source: STREAM_NAME[this.#kind], reason });
    this.#warn('lost TCP streaming connection with remote peer');
  }

  /** Closes or destroys the connection, and drops the queue. Returns false if none was attached. */
  #detach(how: 'end' | 'destroy'): boolean {
    const connection = this.#connection;
    if (connection === undefined) return false;
    this.#connection = undefined;
    connection.heartbeat.cancel();
    // Raft would otherwise wait for responses to messages that the peer never receives.
    const isPending = this.#queue.length > 0 || connection.sink.writableLength > 0;
    if (isPending) this.#context.events.unreachable(this.#peer.id);
    this.#queue = [];
    this.#queuedBytes = 0;
    if (how === 'end') connection.sink.end();
    else connection.sink.destroy();
    this.#peer.status.streamClosed();
    return true;
  }

  #warn(message: string): void {
    this.#log.warn(message, this.#fields());
  }

  #fields(): Record<string, string> {
    return {
      'stream-writer-type': STREAM_NAME[this.#kind],
      'local-member-id': hexId(this.#context.identity.memberId),
      'remote-peer-id': hexId(this.#peer.id),
    };
  }
}

/** The approximate size of a message: entries and context are the parts that can be large. */
function bytesOf({ entries, context }: Message): number {
  let bytes = context?.length ?? 0;
  for (const { data } of entries) bytes += data?.length ?? 0;
  return bytes;
}
