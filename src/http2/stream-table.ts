/** The streams of a connection: which ids are open, were used, or were cut off by us lately. */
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
 * Most streams remembered that we reset before their requests had ended: their frames may be under
 * way. Frames for a forgotten one are answered by STREAM_CLOSED.
 */
export const RECENT_RESETS_MAX = 1024;
/** Bytes that an open stream counts as holding, besides the fields of its request. */
export const HELD_BYTES_PER_STREAM = 1024;

/** A stream is stalled when the peer has neither read nor sent its data for so many ticks. */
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
  /** Counts the bytes that all of the streams hold, and those that wait to be sent on them. */
  readonly held: ConnectionBudget;
  readonly sendQueue: SendQueue;
  /** Streams with a short response for which there was no room. */
  readonly #overdrawn = new Set<Stream>();
  #initialSendWindow: number = WINDOW_BYTES_DEFAULT;
  #lastId = 0;
  #sizeMax = 0;
  /** Whether DATA has arrived since the last tick. */
  #hasReceivedData = false;
  /** Ids between these two, both used, were passed over last. */
  #passedOverFrom = 0;
  #passedOverTo = 0;

  /** `onChange` is told when a user did something that the next flush must see to. */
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

  /** The most streams that were open at once. */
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

  /** Whether the peer has not come to the id; it never comes to an even one. */
  isIdle(id: number): boolean {
    return id > this.#lastId || (id & 1) === 0;
  }

  /** Whether the peer never used the id and has passed it: known of the last gap alone. */
  wasPassedOver(id: number): boolean {
    return id > this.#passedOverFrom && id < this.#passedOverTo;
  }

  /** Whether we reset the stream lately, before its request had ended. */
  wasResetByUs(id: number): boolean {
    return this.#recentResets.has(id);
  }

  /** Notes that the peer used an idle id, whatever becomes of the request. */
  use(id: number): void {
    if (id > this.#lastId + 2) {
      this.#passedOverFrom = this.#lastId;
      this.#passedOverTo = id;
    }
    this.#lastId = id;
  }

  /** Opens a stream; `fieldBytes` is what the fields of its request take. */
  open(id: number, fieldBytes: number): Stream {
    const stream = new Stream(id, this, this.#initialSendWindow);
    stream.ownBytes = HELD_BYTES_PER_STREAM + fieldBytes;
    this.held.add(stream.ownBytes);
    this.#streams.add(stream);
    this.#sizeMax = Math.max(this.#sizeMax, this.size);
    return stream;
  }

  /**
   * Resets an id that has no stream; `isEnded` says whether its request has ended. May throw
   * Http2Error.
   */
  refuse(id: number, code: ErrorCode, isEnded: boolean): void {
    this.#guard.count('badRequests');
    this.#reset(id, code, isEnded);
  }

  /** Handles DATA for a stream that has closed. May throw Http2Error. */
  onLateData(id: number, isEnded: boolean): void {
    this.#guard.count('ignored');
    if (!this.wasResetByUs(id)) this.#reset(id, ErrorCode.STREAM_CLOSED, isEnded);
  }

  /** Resets a stream on which a rule or limit was broken. May throw Http2Error. */
  cutOff(stream: Stream, code: ErrorCode): void {
    this.#guard.count('badRequests');
    const user = this.#remove(stream);
    this.#reset(stream.id, code, stream.isRequestEnded);
    user?.onCancel();
  }

  /** Ends the request of the stream, unless content-length said more. */
  endRequest(stream: Stream): void {
    if (stream.bodyBytesLeft > 0) {
      this.cutOff(stream, ErrorCode.PROTOCOL_ERROR);
      return;
    }
    stream.isRequestEnded = true;
    stream.user?.onEnd();
  }

  onResetByPeer(stream: Stream): void {
    this.#remove(stream)?.onCancel();
  }

  /** Closes all streams of a connection that is gone. */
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
    stream.isOverdrawn = true;
    this.#overdrawn.add(stream);
    this.#onChange();
    return false;
  }

  /** Ends the streams for whose answers there was no room. */
  cutOffOverdrawn(): void {
    for (const stream of this.#overdrawn) this.#evict(stream);
  }

  /**
   * To be called about every second: while memory is short, resets stalled streams. It counts ticks,
   * not time, so that a pause of this process stalls no stream.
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

  /** A stream that only waits for its turn on a busy connection does not. */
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

  /** Counts bytes that the user of the stream is given. */
  hold(stream: Stream, bytes: number): void {
    stream.heldBytes += bytes;
    this.#hasReceivedData = true;
    this.held.add(bytes);
  }

  /**
   * Lets `increment` more bytes go out on the stream; false when that is more than there can be.
   */
  growSendWindow(stream: Stream, increment: number): boolean {
    stream.sendWindow += increment;
    this.sendQueue.resume(stream);
    return stream.sendWindow <= WINDOW_BYTES_MAX;
  }

  /**
   * Sets the size that the peer's windows begin with, those of open streams too; false when one
   * gets too large.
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
      heldBytes += stream.ownBytes + stream.heldBytes + stream.body.heldBytes;
      assert(!stream.isClosed, 'stream table: a stream that is closed');
      assert(!this.isIdle(id), 'stream table: a stream whose id is idle');
      assert(!this.#recentResets.has(id), 'stream table: an open stream that was reset');
      assert(stream.receiveWindow >= 0, 'stream table: more was received than the window');
      assert(stream.heldBytes >= 0, 'stream table: more was credited than received');
      const isUsual = stream.receiveWindow + stream.heldBytes <= STREAM_WINDOW_BYTES;
      assert(isUsual || stream.receiveWindow <= WINDOW_BYTES_MAX, 'stream table: a large window');
    }
    assert(heldBytes === this.held.bytes, 'stream table: held bytes miscounted');
    this.held.checkInvariants();
    for (const stream of this.#overdrawn) {
      assert(!stream.isClosed, 'stream table: an overdrawn stream that is closed');
    }
    assert(this.#recentResets.size <= RECENT_RESETS_MAX, 'stream table: remembers too much');
    this.sendQueue.checkInvariants(this.#streams.values());
  }

  #onSent(stream: Stream): void {
    this.#remove(stream);
    if (!stream.isRequestEnded) this.#reset(stream.id, ErrorCode.NO_ERROR, false);
  }

  /** Closes the stream; returns who is to be told, if its end was not the user's own doing. */
  #remove(stream: Stream): StreamUser | undefined {
    const { user } = stream;
    stream.user = undefined;
    stream.isClosed = true;
    this.sendQueue.remove(stream);
    this.held.release(stream.ownBytes + stream.heldBytes);
    stream.ownBytes = 0;
    stream.heldBytes = 0;
    if (stream.isOverdrawn) this.#overdrawn.delete(stream);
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
