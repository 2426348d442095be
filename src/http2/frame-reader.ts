/**
 * Splits socket input into frames without copying. Only a non-DATA frame that spans chunks is
 * reassembled; a DATA body is delivered chunk by chunk. So at most one payload is buffered.
 */
import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import {
  FRAME_HEADER_BYTES,
  FRAME_PAYLOAD_BYTES_MAX,
  type Frame,
  FrameFlag,
  FrameType,
  PREFACE,
  readU31,
} from './frame.ts';
import { Http2Error } from './http2-error.ts';
import type { ReadTurn } from './read-turn.ts';

/**
 * Receives the parsed frames. Any method may throw Http2Error, after which the reader must not be
 * used again.
 */
export interface FrameHandler {
  /** When true, the reader stops and ignores the remaining input. */
  readonly isClosed: boolean;
  /** A whole frame of any type but DATA; valid during the call. */
  onFrame(frame: Frame): void;
  /**
   * A DATA frame starts. `payloadBytes` includes padding, for flow control; `bodyBytes` does not.
   */
  onDataStart(frame: Frame, payloadBytes: number, bodyBytes: number): void;
  /** Delivers a non-empty chunk of the DATA frame's body, `bytes[start, end)`. */
  onDataChunk(bytes: Uint8Array, start: number, end: number): void;
  /** The DATA frame is complete. */
  onDataEnd(): void;
}

/** Parser state: what the next input byte belongs to. */
type Position = 'preface' | 'head' | 'payload' | 'padLength' | 'body' | 'padding';

export class FrameReader {
  readonly #handler: FrameHandler;
  readonly #frame: Frame = { type: 0, flags: 0, streamId: 0, bytes: EMPTY_BYTES, start: 0, end: 0 };
  #position: Position = 'preface';
  /** Reassembles a frame header that spans chunks; `#filled` bytes have arrived. */
  readonly #head = new Uint8Array(FRAME_HEADER_BYTES);
  /** Reassembles a payload that spans chunks; `#filled` bytes have arrived. */
  #payload: Uint8Array = EMPTY_BYTES;
  #filled = 0;
  /** Payload length from the current frame's header. */
  #length = 0;
  #bodyLeft = 0;
  #paddingLeft = 0;
  /** The number of complete frames read, counting the preface as one. */
  #framesRead = 0;

  constructor(handler: FrameHandler) {
    this.#handler = handler;
  }

  /** Sequence number of the partly received frame or preface; 0 if there is none. */
  get unfinished(): number {
    if (this.#position === 'head' && this.#filled === 0) return 0;
    return this.#framesRead + 1;
  }

  /**
   * Parses the next chunk, of which the handler may retain views. Returns the number of bytes
   * consumed, which falls short if the time slice ran out or the connection closed.
   */
  read(bytes: Uint8Array, turn: Pick<ReadTurn, 'isOver'>): number {
    let at = 0;
    while (at < bytes.length && !this.#handler.isClosed) {
      at = this.#step(bytes, at);
      if (turn.isOver()) break;
    }
    return at;
  }

  checkInvariants(): void {
    const expected = { preface: PREFACE.length, head: FRAME_HEADER_BYTES, payload: this.#length };
    const position = this.#position;
    if (position === 'preface' || position === 'head' || position === 'payload') {
      assert(
        this.#filled < expected[position],
        `reader: a complete ${position} must have been delivered`,
      );
    }
    assert(
      this.#payload.length <= FRAME_PAYLOAD_BYTES_MAX,
      'reader: the payload buffer must not exceed one frame',
    );
    assert(
      (position === 'payload') === (this.#payload !== EMPTY_BYTES),
      'reader: the payload buffer must exist in state payload, and in no other',
    );
    assert(position !== 'body' || this.#bodyLeft > 0, 'reader: state body must have bytes left');
    assert(
      position !== 'padding' || this.#paddingLeft > 0,
      'reader: state padding must have bytes left',
    );
  }

  /** Runs one parser step and returns the offset of the next unread byte. */
  #step(bytes: Uint8Array, at: number): number {
    switch (this.#position) {
      case 'head':
        return this.#readHead(bytes, at);
      case 'body':
        return this.#readBody(bytes, at);
      case 'padding':
        return this.#skipPadding(bytes, at);
      case 'payload':
        return this.#fillPayload(bytes, at);
      case 'padLength':
        this.#startData(bytes[at] as number, 1);
        return at + 1;
      case 'preface':
        return this.#readPreface(bytes, at);
    }
  }

  #readPreface(bytes: Uint8Array, at: number): number {
    let next = at;
    while (next < bytes.length && this.#filled < PREFACE.length) {
      if (bytes[next++] !== PREFACE[this.#filled++]) {
        throw new Http2Error('PROTOCOL_ERROR', 'bad connection preface');
      }
    }
    if (this.#filled === PREFACE.length) this.#expectHead();
    return next;
  }

  #readHead(bytes: Uint8Array, at: number): number {
    if (this.#filled === 0 && bytes.length - at >= FRAME_HEADER_BYTES) {
      this.#parseHead(bytes, at);
      return this.#readPayload(bytes, at + FRAME_HEADER_BYTES);
    }
    const next = Math.min(bytes.length, at + FRAME_HEADER_BYTES - this.#filled);
    this.#head.set(bytes.subarray(at, next), this.#filled);
    this.#filled += next - at;
    if (this.#filled < FRAME_HEADER_BYTES) return next;
    this.#filled = 0;
    this.#parseHead(this.#head, 0);
    return this.#readPayload(bytes, next);
  }

  #parseHead(bytes: Uint8Array, at: number): void {
    const frame = this.#frame;
    this.#length =
      ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number);
    frame.type = bytes[at + 3] as number;
    frame.flags = bytes[at + 4] as number;
    frame.streamId = readU31(bytes, at + 5);
    if (this.#length > FRAME_PAYLOAD_BYTES_MAX) {
      throw new Http2Error('FRAME_SIZE_ERROR', `frame of ${this.#length} bytes is too large`);
    }
  }

  #readPayload(bytes: Uint8Array, at: number): number {
    const frame = this.#frame;
    if (frame.type === FrameType.DATA) {
      if ((frame.flags & FrameFlag.PADDED) === 0) this.#startData(0, 0);
      else if (this.#length === 0) throw new Http2Error('FRAME_SIZE_ERROR', 'no padding length');
      else this.#position = 'padLength';
      return at;
    }
    const end = at + this.#length;
    if (end <= bytes.length) {
      this.#deliverFrame(bytes, at, end);
      return end;
    }
    this.#payload = new Uint8Array(this.#length);
    this.#position = 'payload';
    return this.#fillPayload(bytes, at);
  }

  #fillPayload(bytes: Uint8Array, at: number): number {
    const next = Math.min(bytes.length, at + this.#length - this.#filled);
    this.#payload.set(bytes.subarray(at, next), this.#filled);
    this.#filled += next - at;
    if (this.#filled === this.#length) {
      const payload = this.#payload;
      this.#payload = EMPTY_BYTES;
      this.#deliverFrame(payload, 0, payload.length);
    }
    return next;
  }

  #deliverFrame(bytes: Uint8Array, start: number, end: number): void {
    const frame = this.#frame;
    frame.bytes = bytes;
    frame.start = start;
    frame.end = end;
    this.#expectHead();
    this.#handler.onFrame(frame);
  }

  /**
   * Begins a DATA frame's body. `padFieldBytes` is 1 when the payload begins with a padding length,
   * else 0.
   */
  #startData(padding: number, padFieldBytes: number): void {
    const bodyBytes = this.#length - padFieldBytes - padding;
    if (bodyBytes < 0) throw new Http2Error('PROTOCOL_ERROR', 'padding longer than its frame');
    this.#bodyLeft = bodyBytes;
    this.#paddingLeft = padding;
    this.#handler.onDataStart(this.#frame, this.#length, bodyBytes);
    this.#position = 'body';
    if (bodyBytes === 0) this.#endBody();
  }

  #readBody(bytes: Uint8Array, at: number): number {
    const next = Math.min(bytes.length, at + this.#bodyLeft);
    this.#bodyLeft -= next - at;
    this.#handler.onDataChunk(bytes, at, next);
    if (this.#bodyLeft === 0) this.#endBody();
    return next;
  }

  #skipPadding(bytes: Uint8Array, at: number): number {
    const next = Math.min(bytes.length, at + this.#paddingLeft);
    this.#paddingLeft -= next - at;
    if (this.#paddingLeft === 0) this.#endBody();
    return next;
  }

  #endBody(): void {
    if (this.#paddingLeft > 0) {
      this.#position = 'padding';
      return;
    }
    this.#expectHead();
    this.#handler.onDataEnd();
  }

  #expectHead(): void {
    this.#framesRead++;
    this.#position = 'head';
    this.#filled = 0;
  }
}
