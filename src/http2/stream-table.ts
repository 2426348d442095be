/** Tracks a connection's open streams, and which stream IDs were used or recently reset. */
import { assert } from '../base/assert.ts';
import type { ControlQueue } from './control-queue.ts';
import { ErrorCode } from './error-code.ts';
import type { FloodGuard } from './flood-guard.ts';
import { WINDOW_BYTES_DEFAULT, WINDOW_BYTES_MAX } from './frame.ts';
import { type ConnectionBudget, HELD_BYTES_SHARE } from './memory-budget.ts';
import { SendQueue } from './send-queue.ts';
import { STREAM_WINDOW_BYTES, Stream, type StreamHost } from './stream.ts';
import { StreamMap } from './stream-map.ts';
import type { StreamUser } from './stream-port.ts';

/**
 * How many locally reset streams are remembered, so that their in-flight request frames can be
 * ignored. Frames for older streams get STREAM_CLOSED.
 */
export const RECENT_RESETS_MAX = 1024;
/** The overhead charged to the memory budget for each open stream, on top of its headers. */
export const HELD_BYTES_PER_STREAM = 1024;

/** A stream is stalled when the peer has neither read nor sent its data for this many ticks. */
export const STALLED_TICKS = 5;

export interface TableParts {
  readonly control: ControlQueue;
  readonly guard: FloodGuard;
  readonly held: ConnectionBudget;
}

export class StreamTable implements StreamHost {
  readonly #streams = new StreamMap();
  readonly #recentResets = new Set<number>();
  readonly #control: ControlQueue;
  readonly #guard: FloodGuard;
  readonly #onChange: () => void;
  /** Accounts for the memory of all streams, including their queued output. */
  readonly held: ConnectionBudget;
  readonly sendQueue: SendQueue;
  /** Streams whose short unary response exceeded the memory budget. */
  readonly #overBudget = new Set<Stream>();
  #initialSendWindow: number = WINDOW_BYTES_DEFAULT;
  #lastId = 0;
  #sizeMax = 0;
  /** Whether DATA has arrived since the last tick. */
  #hasReceivedData = false;
  /** Exclusive bounds of the most recent range of stream IDs that the peer skipped. */
  #skippedFrom = 0;
  #skippedTo = 0;

  /** `onChange` is called when a stream's handler does something that requires a flush. */
  constructor({ control, guard, held }: TableParts, onChange: () => void) {
    this.#control = control;
    this.#guard = guard;
    this.#onChange = onChange;
    this.held = held;
    this.sendQueue = new SendQueue(held, (stream) => this.#onSent(stream));
  }

  get size(): number {
    return this.#streams.size;
  }

  /** The peak number of concurrent streams. */
  get sizeMax(): number {
    return this.#sizeMax;
  }

  /** The highest id that the peer has used. */
  get lastId(): number {
    return this.#lastId;
  }

  get(id: number): Stream | undefined {
    return this.#streams.get(id);
  }

  /** Whether the stream is idle (RFC 9113 section 5.1). Even IDs always are. */
  isIdle(id: number): boolean {
    return id > this.#lastId || (id & 1) === 0;
  }

  /** Whether the peer skipped this ID. Only the most recent gap is remembered. */
  wasSkipped(id: number): boolean {
    return id > this.#skippedFrom && id < this.#skippedTo;
  }

  /** Whether the server recently reset the stream while its request was still open. */
  wasResetLocally(id: number): boolean {
    return this.#recentResets.has(id);
  }

  /** Marks an idle ID as used, whether or not the request is accepted. */
  use(id: number): void {
    if (id > this.#lastId + 2) {
      this.#skippedFrom = this.#lastId;
      this.#skippedTo = id;
    }
    this.#lastId = id;
  }

  /** Opens a stream. `fieldBytes` is the size of its request headers. */
  open(id: number, fieldBytes: number): Stream {
    const stream = new Stream(id, this, this.#initialSendWindow);
    stream.overheadBytes = HELD_BYTES_PER_STREAM + fieldBytes;
    this.held.add(stream.overheadBytes);
    this.#streams.add(stream);
    this.#sizeMax = Math.max(this.#sizeMax, this.size);
    return stream;
  }

  /**
   * Resets a request without opening a stream. `isEnded` is its END_STREAM flag. May throw
   * Http2Error.
   */
  reject(id: number, code: ErrorCode, isEnded: boolean): void {
    this.#guard.count('badRequests');
    this.#reset(id, code, isEnded);
  }

  /** Handles DATA for a stream that has closed. May throw Http2Error. */
  onLateData(id: number, isEnded: boolean): void {
    this.#guard.count('ignored');
    if (!this.wasResetLocally(id)) this.#reset(id, ErrorCode.STREAM_CLOSED, isEnded);
  }

  /** Handles a stream error: resets the stream and cancels its handler. May throw Http2Error. */
  failStream(stream: Stream, code: ErrorCode): void {
    this.#guard.count('badRequests');
    const user = this.#remove(stream);
    this.#reset(stream.id, code, stream.isRequestEnded);
    user?.onCancel();
  }

  /** Handles END_STREAM. A body shorter than its content-length is a stream error. */
  endRequest(stream: Stream): void {
    if (stream.bodyBytesLeft > 0) {
      this.failStream(stream, ErrorCode.PROTOCOL_ERROR);
      return;
    }
    stream.isRequestEnded = true;
    stream.user?.onEnd();
  }

  onResetByPeer(stream: Stream): void {
    this.#remove(stream)?.onCancel();
  }

  /** Cancels all streams when the connection closes. */
  cancelAll(): void {
    for (const stream of this.#streams.values()) this.#remove(stream)?.onCancel();
    this.#recentResets.clear();
  }

  onResetByUser(stream: Stream, code: ErrorCode): void {
    this.#remove(stream);
    this.#reset(stream.id, code, stream.isRequestEnded);
    this.#onChange();
  }

  onQueued(stream: Stream, bytes: number): void {
    this.sendQueue.add(stream, bytes);
    this.#onChange();
  }

  get hasRoomForBurst(): boolean {
    return this.held.hasRoomForBurst;
  }

  mayQueue(stream: Stream, bytes: number): boolean {
    if (this.held.hasRoom(bytes)) return true;
    stream.isOverBudget = true;
    this.#overBudget.add(stream);
    this.#onChange();
    return false;
  }

  /** Resets the streams whose responses exceeded the memory budget. */
  resetOverBudget(): void {
    for (const stream of this.#overBudget) this.#evict(stream);
  }

  /**
   * Call about once a second. Resets stalled streams under memory pressure. It counts ticks, not
   * elapsed time, so that a pause of this process does not make streams look stalled.
   */
  tick(): void {
    if (this.held.bytes > HELD_BYTES_SHARE) this.#evictStalled();
    this.sendQueue.hasSentData = false;
    this.#hasReceivedData = false;
  }

  #evictStalled(): void {
    const stalled = this.#streams.values().filter((stream) => {
      stream.stalledTicks = this.#waitsForPeer(stream) ? stream.stalledTicks + 1 : 0;
      return stream.stalledTicks > STALLED_TICKS;
    });
    const bytes = stalled.reduce((sum, { body, heldBytes }) => sum + body.length + heldBytes, 0);
    if (bytes <= HELD_BYTES_SHARE) return;
    for (const stream of stalled) if (this.held.isShort && !stream.isClosed) this.#evict(stream);
  }

  /** False for a stream that is merely queued after others on a busy connection. */
  #waitsForPeer({ body, sendWindow, heldBytes, isRequestEnded }: Stream): boolean {
    if (body.length > 0) return sendWindow <= 0 || !this.sendQueue.hasSentData;
    return heldBytes > 0 && !isRequestEnded && !this.#hasReceivedData;
  }

  #evict(stream: Stream): void {
    const user = this.#remove(stream);
    this.#reset(stream.id, ErrorCode.ENHANCE_YOUR_CALM, stream.isRequestEnded);
    user?.onCancel();
  }

  onWindowGrown(stream: Stream, increment: number): void {
    this.#control.windowUpdate(stream.id, increment);
    this.#onChange();
  }

  onCredited(bytes: number): void {
    this.held.release(bytes);
  }

  /** Charges the memory budget for body bytes delivered to the stream's handler. */
  hold(stream: Stream, bytes: number): void {
    stream.heldBytes += bytes;
    this.#hasReceivedData = true;
    this.held.add(bytes);
  }

  /** Increases the stream's send window. Returns false if it overflows. */
  growSendWindow(stream: Stream, increment: number): boolean {
    stream.sendWindow += increment;
    this.sendQueue.resume(stream);
    return stream.sendWindow <= WINDOW_BYTES_MAX;
  }

  /**
   * Applies SETTINGS_INITIAL_WINDOW_SIZE, to open streams too. Returns false if a window overflows.
   */
  setInitialSendWindow(bytes: number): boolean {
    const change = bytes - this.#initialSendWindow;
    if (change === 0) return true;
    this.#initialSendWindow = bytes;
    let isValid = true;
    for (const stream of this.#streams.values()) {
      if (!this.growSendWindow(stream, change)) isValid = false;
    }
    return isValid;
  }

  checkInvariants(): void {
    let heldBytes = 0;
    this.#streams.checkInvariants();
    for (const stream of this.#streams.values()) {
      const { id } = stream;
      heldBytes += stream.overheadBytes + stream.heldBytes + stream.body.heldBytes;
      assert(!stream.isClosed, 'stream table: a closed stream must be removed');
      assert(!this.isIdle(id), 'stream table: an open stream must not have an idle ID');
      assert(!this.#recentResets.has(id), 'stream table: a stream that was reset must not be open');
      assert(stream.receiveWindow >= 0, 'stream table: a receive window must not be negative');
      assert(stream.heldBytes >= 0, 'stream table: heldBytes must not be negative');
      const isDefault = stream.receiveWindow + stream.heldBytes <= STREAM_WINDOW_BYTES;
      assert(
        isDefault || stream.receiveWindow <= WINDOW_BYTES_MAX,
        'stream table: a receive window must not exceed WINDOW_BYTES_MAX',
      );
    }
    assert(heldBytes === this.held.bytes, 'stream table: the held bytes must match the streams');
    this.held.checkInvariants();
    for (const stream of this.#overBudget) {
      assert(!stream.isClosed, 'stream table: a stream that is listed as over budget must be open');
    }
    assert(
      this.#recentResets.size <= RECENT_RESETS_MAX,
      'stream table: recent resets must not exceed RECENT_RESETS_MAX',
    );
    this.sendQueue.checkInvariants(this.#streams.values());
  }

  #onSent(stream: Stream): void {
    this.#remove(stream);
    if (!stream.isRequestEnded) this.#reset(stream.id, ErrorCode.NO_ERROR, false);
  }

  /** Closes the stream. Returns the handler to cancel, unless it has already ended its response. */
  #remove(stream: Stream): StreamUser | undefined {
    const { user } = stream;
    stream.user = undefined;
    stream.isClosed = true;
    this.sendQueue.remove(stream);
    this.held.release(stream.overheadBytes + stream.heldBytes);
    stream.overheadBytes = 0;
    stream.heldBytes = 0;
    if (stream.isOverBudget) this.#overBudget.delete(stream);
    this.#streams.remove(stream);
    return user;
  }

  #reset(id: number, code: ErrorCode, isRequestEnded: boolean): void {
    this.#control.reset(id, code);
    if (isRequestEnded) return;
    if (this.#recentResets.size === RECENT_RESETS_MAX) {
      for (const oldest of this.#recentResets) {
        this.#recentResets.delete(oldest);
        break;
      }
    }
    this.#recentResets.add(id);
  }
}
