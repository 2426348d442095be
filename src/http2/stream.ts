/**
 * One stream: what its user calls, and the state that the rest of the module reads and writes.
 *
 * A stream is in the table from its request's header block until its answer has been written
 * whole, or until it is reset. In RFC 9113's terms it is then open, or half-closed (remote) once
 * `isRequestEnded`. An answer that is complete before its request leaves it half-closed (local),
 * and out of the table, for a turn: RST_STREAM follows.
 */
import type { ErrorCode } from './error-code.ts';
import { WINDOW_BYTES_DEFAULT } from './frame.ts';
import { MESSAGE_PREFIX_BYTES, SendBuffer } from './send-buffer.ts';
import type { StreamList } from './stream-list.ts';
import { type Http2Stream, SEND_BUFFER_BYTES, type StreamUser } from './stream-port.ts';

/** Bytes that the peer may send on a stream before its user has taken any of them. */
export const STREAM_WINDOW_BYTES: number = WINDOW_BYTES_DEFAULT;
/** Least growth of a window that is worth a frame: half of it has been used. */
const WINDOW_STEP_BYTES = (STREAM_WINDOW_BYTES + 1) / 2;
/** Stands for the length of a body without content-length. */
const LENGTH_UNKNOWN = -1;

/** The connection, as its streams see it. */
export interface StreamHost {
  /** Something was queued, `bytes` of it body. */
  onQueued(stream: Stream, bytes: number): void;
  onResetByUser(stream: Stream, code: ErrorCode): void;
  /** Whether an unpaced response may be queued; if not, the stream is about to be reset. */
  mayQueue(stream: Stream, bytes: number): boolean;
  readonly hasRoomForBurst: boolean;
  /** The user holds `bytes` of the body no more. */
  onCredited(bytes: number): void;
  onWindowGrown(stream: Stream, increment: number): void;
}

export class Stream implements Http2Stream {
  readonly id: number;
  readonly #host: StreamHost;
  /**
   * Hears of the request. Undefined until the acceptor has named one, and when the stream's end is
   * settled.
   */
  user: StreamUser | undefined = undefined;

  /** How many bytes the peer may still send. */
  receiveWindow: number = STREAM_WINDOW_BYTES;
  /** Bytes that an open stream counts for, whatever is done on it. */
  ownBytes = 0;
  /** Bytes that the user was given and has not credited. */
  heldBytes = 0;
  /** Bytes of the body that are to come by content-length. */
  bodyBytesLeft: number = LENGTH_UNKNOWN;
  isRequestEnded = false;

  /** How many bytes the peer takes; negative after it made its initial window smaller. */
  sendWindow: number;
  headers: Uint8Array | undefined = undefined;
  readonly body: SendBuffer = new SendBuffer();
  trailers: Uint8Array | undefined = undefined;
  /** Whether the user has ended its answer; what is queued may be still to be sent. */
  isAnswerEnded = false;
  /** Whether the user has queued something since the last flush. */
  isFed = false;
  /** Whether the user was told to pause. */
  isPaused = false;
  #allowsBursts = false;
  /** Whether the body counts as paced in the memory budget: all but a short unary response. */
  isPaced = true;
  /** Whether its response exceeded the memory budget. The next flush then resets the stream. */
  isOverdrawn = false;
  /** Ticks in a row in which the stream held data, and the peer moved none of it. */
  stalledTicks = 0;
  /** Whether the stream is not in the table any more. */
  isClosed = false;

  list: StreamList | undefined = undefined;
  previous: Stream | undefined = undefined;
  next: Stream | undefined = undefined;
  nextInBucket: Stream | undefined = undefined;

  constructor(id: number, host: StreamHost, sendWindow: number) {
    this.id = id;
    this.#host = host;
    this.sendWindow = sendWindow;
  }

  sendHeaders(block: Uint8Array): void {
    if (this.#isOver) return;
    this.headers = block;
    this.#host.onQueued(this, 0);
  }

  send(bytes: Uint8Array): boolean {
    return this.#queue(bytes, 0);
  }

  sendMessage(bytes: Uint8Array): boolean {
    return this.#queue(bytes, MESSAGE_PREFIX_BYTES);
  }

  allowBursts(): void {
    this.#allowsBursts = true;
  }

  sendChunks(pieces: readonly Uint8Array[]): boolean {
    if (this.#isOver) return true;
    const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    for (const piece of pieces) this.body.add(piece, 0);
    return this.#queued(bytes);
  }

  endWithTrailers(block: Uint8Array): void {
    if (this.#isOver) return;
    this.trailers = block;
    this.endWithData();
  }

  answer(headers: Uint8Array, message: Uint8Array, trailers: Uint8Array): void {
    const bytes = message.length + MESSAGE_PREFIX_BYTES;
    if (this.#isOver) return;
    this.isPaced = bytes > SEND_BUFFER_BYTES;
    if (!this.isPaced && !this.#host.mayQueue(this, bytes)) return;
    this.headers = headers;
    this.body.add(message, MESSAGE_PREFIX_BYTES);
    this.trailers = trailers;
    this.#end(bytes);
  }

  endWithData(): void {
    if (!this.#isOver) this.#end(0);
  }

  reset(code: ErrorCode): void {
    if (!this.isClosed) this.#host.onResetByUser(this, code);
  }

  credit(bytes: number): void {
    if (this.#isOver) return;
    const released = Math.min(bytes, this.heldBytes);
    this.heldBytes -= released;
    this.#host.onCredited(released);
    const growth = STREAM_WINDOW_BYTES - this.heldBytes - this.receiveWindow;
    if (growth >= WINDOW_STEP_BYTES) this.#growWindow(growth);
  }

  expect(bytes: number): void {
    // More than asked for: at a window of 0, clients on nghttp2 keep back even the empty frame
    // that ends the request.
    const growth = bytes + WINDOW_STEP_BYTES - this.receiveWindow;
    if (!this.#isOver && bytes >= this.receiveWindow) this.#growWindow(growth);
  }

  /** Grows the window by the padding that came: the user, who never sees it, cannot credit it. */
  creditPadding(bytes: number): void {
    if (!this.#isOver) this.#growWindow(bytes);
  }

  /** Whether nothing that the user does matters any more. */
  get #isOver(): boolean {
    return this.isClosed || this.isAnswerEnded || this.isOverdrawn;
  }

  /** Ends the answer: nothing follows what is queued, the last `bytes` of it just now. */
  #end(bytes: number): void {
    this.isAnswerEnded = true;
    this.user = undefined;
    this.#host.onQueued(this, bytes);
  }

  #queue(bytes: Uint8Array, prefixBytes: number): boolean {
    if (this.#isOver) return true;
    this.body.add(bytes, prefixBytes);
    return this.#queued(bytes.length + prefixBytes);
  }

  #queued(bytes: number): boolean {
    this.#host.onQueued(this, bytes);
    // A pause lasts until `onDrain`, even if the connection has room again before.
    this.isPaused ||=
      this.body.length >= SEND_BUFFER_BYTES && !(this.#allowsBursts && this.#host.hasRoomForBurst);
    return !this.isPaused;
  }

  #growWindow(increment: number): void {
    if (this.isRequestEnded) return;
    this.receiveWindow += increment;
    this.#host.onWindowGrown(this, increment);
  }
}
