/**
 * The server side of one HTTP/2 connection (RFC 9113) over any byte stream. It has no timers or
 * promises: the socket's owner drives it through `receive` and `tick`.
 */

import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import { guarded } from '../base/guarded.ts';
import { runningMsSince } from '../base/running-time.ts';
import type { ByteSink } from './byte-sink.ts';
import { CONTROL_BYTES_MAX, CONTROL_BYTES_PER_STREAM, ControlQueue } from './control-queue.ts';
import { DataReceiver } from './data-receiver.ts';
import { ErrorCode } from './error-code.ts';
import { FloodGuard } from './flood-guard.ts';
import { STREAM_ID_MAX } from './frame.ts';
import { FrameDispatcher } from './frame-dispatcher.ts';
import { FrameReader } from './frame-reader.ts';
import { HeaderReceiver } from './header-receiver.ts';
import { HpackError } from './hpack/index.ts';
import { Http2Error } from './http2-error.ts';
import { Keepalive } from './keepalive.ts';
import { ConnectionBudget } from './memory-budget.ts';
import { PingPolicy } from './ping-policy.ts';
import { ReadTurn } from './read-turn.ts';
import type { Http2Shared } from './shared.ts';
import type { StreamAcceptor } from './stream-port.ts';
import { StreamTable } from './stream-table.ts';
import type { Flushable } from './turn-flusher.ts';

/** Soft limit on the bytes written per flush. The rest waits for the next event loop turn. */
export const FLUSH_BYTES_MAX = 1_048_576;
/** Timeout for the peer's preface and SETTINGS; closes the connection with SETTINGS_TIMEOUT. */
export const SETUP_MS_MAX = 60_000;
/**
 * Timeout for the rest of a partly received frame or header block; closes the connection with
 * ENHANCE_YOUR_CALM.
 */
export const FRAME_MS_MAX = 60_000;
/** How long a graceful shutdown waits for its PING ack before it rejects new streams anyway. */
export const DRAIN_PING_MS_MAX = 5000;
/** How long the peer of a closed connection has to read the last output and close its side. */
export const LINGER_MS_MAX = 5000;

/** PING payloads, which show what an ack belongs to. */
const KEEPALIVE_MARK = 1;
const DRAIN_MARK = 2;

export class Http2Connection implements Flushable {
  readonly #sink: ByteSink;
  readonly #shared: Http2Shared;
  readonly #control = new ControlQueue();
  readonly #guard: FloodGuard;
  readonly #table: StreamTable;
  readonly #headers: HeaderReceiver;
  readonly #data: DataReceiver;
  readonly #pings: PingPolicy;
  readonly #dispatcher: FrameDispatcher;
  readonly #reader: FrameReader;
  readonly #keepalive: Keepalive;
  readonly #turn: ReadTurn;
  /** Input that has been received, but deferred to the next event loop turn. */
  #deferredInput: Uint8Array = EMPTY_BYTES;
  readonly #openedAtMs: number;
  /** Whether a flush is scheduled. */
  #isFlushScheduled = false;
  #isSinkWritable = true;
  /** Identifies the frame or header block that was incomplete at the last tick; 0 if none. */
  #unfinished = 0;
  #unfinishedSinceMs = 0;
  /** The last stream ID announced in a GOAWAY. A later GOAWAY must not increase it. */
  #lastServedId = STREAM_ID_MAX;
  /** When graceful shutdown began. */
  #drainingSinceMs: number | undefined;
  #closedAtMs = 0;

  constructor(sink: ByteSink, acceptor: StreamAcceptor, shared: Http2Shared) {
    const { clock, options, streamsMax } = shared;
    this.#sink = sink;
    this.#shared = shared;
    this.#openedAtMs = clock.monotonicMs();
    this.#control.settings(shared.settings);
    const control = this.#control;
    const guard = new FloodGuard(clock);
    const held = new ConnectionBudget(shared.held);
    const table = new StreamTable({ control, guard, held }, () => this.#scheduleFlush());
    const headers = new HeaderReceiver({ table, guard, acceptor, streamsMax });
    const data = new DataReceiver(table, control, guard);
    const pings = new PingPolicy(options.pingMinIntervalMs);
    this.#guard = guard;
    this.#table = table;
    this.#headers = headers;
    this.#data = data;
    this.#pings = pings;
    const parts = { table, headers, data, control, guard, pings, clock };
    this.#dispatcher = new FrameDispatcher(parts, (mark) => {
      if (mark === DRAIN_MARK && this.#drainingSinceMs !== undefined) this.#rejectNewStreams();
    });
    this.#reader = new FrameReader(this.#dispatcher);
    this.#keepalive = new Keepalive(options, this.#openedAtMs);
    this.#turn = new ReadTurn(clock);
    this.#scheduleFlush();
  }

  /** The number of open streams. */
  get streamCount(): number {
    return this.#table.size;
  }

  /** Once closed, nothing more is read or written, but the sink may still have buffered output. */
  get isClosed(): boolean {
    return this.#dispatcher.isClosed;
  }

  /** Processes input from the socket. Views of `bytes` may be retained, so never reuse it. */
  receive(bytes: Uint8Array): void {
    if (this.isClosed) return;
    this.#keepalive.onRead();
    assert(
      this.#deferredInput.length === 0,
      'connection: input must not arrive while reading is paused',
    );
    // Stream users must get plain Uint8Array views: Buffer overrides methods such as `slice`.
    this.#read(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  }

  /** Call when the sink has drained after a write that returned `full`. */
  onSinkDrained(): void {
    this.#isSinkWritable = true;
    this.#scheduleFlush();
  }

  /** Call when the socket has closed. Cancels all streams. */
  onSinkClosed(): void {
    guarded(() => this.#close(), this.#fail);
  }

  /** Writes queued frames, as far as flow control and the sink's backpressure allow. */
  flush(): void {
    this.#isFlushScheduled = false;
    try {
      if (!this.isClosed && this.#isSinkWritable) this.#write();
      this.#table.sendQueue.unpin();
    } catch (error) {
      this.#fail(error);
    }
  }

  #write(): void {
    const { slab } = this.#shared;
    const { sendQueue } = this.#table;
    this.#table.resetOverBudget();
    slab.begin(this.#sink);
    this.#control.moveTo(slab);
    const controlBytes = slab.size;
    sendQueue.moveTo(slab, FLUSH_BYTES_MAX);
    const sentBytes = slab.size - controlBytes;
    if (sentBytes > 0) {
      this.#pings.forgive();
      this.#guard.onResponsesSent(sentBytes, sendQueue.sentBlocks);
      sendQueue.sentBlocks = 0;
    }
    slab.finish();
    this.#isSinkWritable = slab.isSinkWritable;
    // If a response completes before its request, RST_STREAM goes out in the next flush: curl 7
    // reports a failure if it reads the response and the reset together.
    if (sendQueue.isReady || this.#control.size > 0) this.#scheduleFlush();
    this.#closeIfDrained();
  }

  /** To be called about every second; `nowMs` is the clock's monotonic time. */
  tick(nowMs: number): void {
    guarded(() => this.#tick(nowMs), this.#fail);
  }

  #tick(nowMs: number): void {
    const { clock } = this.#shared;
    if (this.isClosed) {
      if (runningMsSince(clock, this.#closedAtMs) >= LINGER_MS_MAX) this.#sink.destroy();
      return;
    }
    this.#checkTimeLimits(nowMs);
    if (this.isClosed) return;
    this.#table.tick();
    const action = this.#keepalive.tick(nowMs, clock);
    if (action === 'close') {
      this.#close();
      this.#sink.destroy();
    }
    if (action === 'ping') this.#control.ping(KEEPALIVE_MARK);
    const drainingSinceMs = this.#drainingSinceMs ?? nowMs;
    if (runningMsSince(clock, drainingSinceMs) >= DRAIN_PING_MS_MAX) this.#rejectNewStreams();
    this.#afterInput();
  }

  /**
   * Starts a graceful shutdown: sends GOAWAY, and closes once all streams have completed. Streams
   * that the peer opens before it sees the GOAWAY are still served.
   */
  shutdown(): void {
    if (this.isClosed || this.#drainingSinceMs !== undefined) return;
    this.#drainingSinceMs = this.#shared.clock.monotonicMs();
    this.#control.goAway(STREAM_ID_MAX, ErrorCode.NO_ERROR, '');
    this.#control.ping(DRAIN_MARK);
    this.#scheduleFlush();
  }

  /** Sends GOAWAY and closes immediately. `reason` is the debug data, in ASCII. */
  abort(code: ErrorCode, reason = ''): void {
    if (this.isClosed) return;
    const { slab } = this.#shared;
    this.#control.goAway(Math.min(this.#table.lastId, this.#lastServedId), code, reason);
    slab.begin(this.#sink);
    this.#control.moveTo(slab);
    slab.finish();
    this.#close();
    this.#sink.end();
  }

  checkInvariants(): void {
    this.#reader.checkInvariants();
    this.#headers.checkInvariants();
    this.#data.checkInvariants();
    this.#guard.checkInvariants();
    this.#table.checkInvariants();
    assert(!this.#isControlQueueFull, 'connection: the control queue must not be full');
    const hasOutput = this.#control.size > 0 || this.#table.sendQueue.isReady;
    const willFlush = this.isClosed || this.#isFlushScheduled || !this.#isSinkWritable;
    assert(!hasOutput || willFlush, 'connection: pending output must have a flush scheduled');
    assert(
      !this.isClosed || this.#table.size === 0,
      'connection: a closed connection must have no streams',
    );
  }

  #read(bytes: Uint8Array, waitedMs = 0): void {
    this.#turn.begin(waitedMs, this.#shared.deferredReads + 1);
    try {
      const at = this.#reader.read(bytes, this.#turn);
      if (at < bytes.length && !this.isClosed) this.#readLater(bytes.subarray(at));
      this.#afterInput();
    } catch (error) {
      guarded(() => this.#onReadError(error), this.#fail);
    }
  }

  /** Defers `rest` to the next event loop turn, since even a small input can be expensive. */
  #readLater(rest: Uint8Array): void {
    this.#deferredInput = rest;
    this.#sink.pause();
    const shared = this.#shared;
    const sinceMs = shared.clock.monotonicMs();
    shared.deferredReads++;
    shared.scheduler.defer(() => {
      shared.deferredReads--;
      if (this.isClosed) return;
      this.#deferredInput = EMPTY_BYTES;
      this.#read(rest, shared.clock.monotonicMs() - sinceMs);
      if (this.#deferredInput.length === 0) this.#sink.resume();
    });
  }

  #onReadError(error: unknown): void {
    if (error instanceof Http2Error) this.abort(error.errorCode, error.message);
    else if (error instanceof HpackError) this.abort(ErrorCode.COMPRESSION_ERROR, error.message);
    else throw error;
  }

  /** Handles a bug. The state of the connection is unknown, so nothing more is sent. */
  readonly #fail = (error: unknown): void => {
    const { slab, onError } = this.#shared;
    slab.discard();
    this.#sink.destroy();
    onError(error);
    guarded(() => this.#close(), onError);
  };

  get #isControlQueueFull(): boolean {
    return this.#control.size > CONTROL_BYTES_MAX + CONTROL_BYTES_PER_STREAM * this.#table.sizeMax;
  }

  #afterInput(): void {
    if (this.isClosed) return;
    if (this.#isControlQueueFull) {
      this.abort(
        ErrorCode.ENHANCE_YOUR_CALM,
        'too many control frames are queued for a client that does not read',
      );
      return;
    }
    if (this.#control.size > 0 || this.#table.sendQueue.isReady) this.#scheduleFlush();
    this.#closeIfDrained();
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#dispatcher.isClosed) return;
    this.#isFlushScheduled = true;
    this.#shared.flusher.add(this);
  }

  #checkTimeLimits(nowMs: number): void {
    const { clock } = this.#shared;
    if (!this.#dispatcher.hasSettings && runningMsSince(clock, this.#openedAtMs) >= SETUP_MS_MAX) {
      this.abort(ErrorCode.SETTINGS_TIMEOUT, 'timed out waiting for SETTINGS');
      return;
    }
    // All frames of a header block share one deadline. Negation keeps the two counters distinct.
    const unfinished = -this.#headers.unfinished || this.#reader.unfinished;
    if (unfinished !== this.#unfinished) {
      this.#unfinished = unfinished;
      this.#unfinishedSinceMs = nowMs;
    } else if (unfinished !== 0 && runningMsSince(clock, this.#unfinishedSinceMs) >= FRAME_MS_MAX) {
      this.abort(ErrorCode.ENHANCE_YOUR_CALM, 'timed out waiting for the rest of a frame');
    }
  }

  /** Second phase of graceful shutdown: sends the final GOAWAY and rejects new streams. */
  #rejectNewStreams(): void {
    if (this.#headers.rejectsNewStreams) return;
    this.#headers.rejectsNewStreams = true;
    this.#lastServedId = this.#table.lastId;
    this.#control.goAway(this.#lastServedId, ErrorCode.NO_ERROR, '');
  }

  #closeIfDrained(): void {
    const isDrained = this.#headers.rejectsNewStreams && this.#table.size === 0;
    if (!isDrained || this.#control.size > 0 || this.isClosed) return;
    this.#close();
    this.#sink.end();
  }

  #close(): void {
    if (this.isClosed) return;
    this.#dispatcher.isClosed = true;
    this.#closedAtMs = this.#shared.clock.monotonicMs();
    this.#control.clear();
    this.#table.cancelAll();
    // Keep reading, and discarding, until the socket closes.
    if (this.#deferredInput.length > 0) this.#sink.resume();
    this.#deferredInput = EMPTY_BYTES;
  }
}
