/**
 * Splits a body into length-prefixed gRPC messages, regardless of how it is divided into chunks.
 */
import { assert } from '../base/assert.ts';
import { EMPTY_BYTES, readU32Be } from '../base/bytes.ts';
import type { Http2Stream } from '../http2/index.ts';
import { PREFIX_BYTES } from './message-prefix.ts';
import type { RpcFailure } from './status.ts';

/**
 * The growth factor of the buffer for an incomplete message. It is large because each step copies
 * all bytes received so far.
 */
const GROWTH = 4;

export class MessageReader {
  readonly #messageBytesMax: number;
  readonly #isTrusted: boolean;
  /** The unread bytes are `buffer[start, end)`. */
  #buffer: Uint8Array = EMPTY_BYTES;
  #start = 0;
  #end = 0;
  /** Whether the reader owns the buffer. Otherwise it is a view of the socket's read buffer. */
  #ownsBuffer = true;
  #isMissingReported = false;
  /** The compressed flag of the last message read. */
  flag = 0;
  /** The last message read: a view of the pushed bytes, or of the reader's own buffer. */
  message: Uint8Array = EMPTY_BYTES;
  /** The error that stopped the reader, if any. */
  failure: RpcFailure | undefined;

  /** For a sender that `isTrusted`, a message gets its whole buffer at once, and is never held twice. */
  constructor(messageBytesMax: number, { isTrusted = false }: { isTrusted?: boolean } = {}) {
    this.#isTrusted = isTrusted;
    this.#messageBytesMax = messageBytesMax;
  }

  /** Adds a chunk of the body. The reader may keep a view of it until `releaseInput`. */
  push(bytes: Uint8Array): void {
    if (this.#start === this.#end) {
      this.#buffer = bytes;
      this.#start = 0;
      this.#end = bytes.length;
      this.#ownsBuffer = false;
      return;
    }
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Reads the next message into `message`. Returns false if it is incomplete, or on a failure. */
  read(): boolean {
    const waiting = this.#end - this.#start;
    if (waiting < PREFIX_BYTES || this.failure !== undefined) return false;
    const length = this.#length();
    if (length > this.#messageBytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${this.#messageBytesMax})`;
      this.failure = { code: 'ResourceExhausted', message };
      return false;
    }
    const next = this.#start + PREFIX_BYTES + length;
    if (next > this.#end) return false;
    this.flag = this.#buffer[this.#start] as number;
    this.message = this.#buffer.subarray(this.#start + PREFIX_BYTES, next);
    this.#start = next;
    this.#isMissingReported = false;
    return true;
  }

  /**
   * Copies the unread bytes into the reader's own buffer, so that a few bytes do not pin the whole
   * socket read buffer. Call it after each series of reads.
   */
  releaseInput(): void {
    this.message = EMPTY_BYTES;
    if (this.#start < this.#end) {
      if (!this.#ownsBuffer) this.#reserve(0);
      return;
    }
    this.#buffer = EMPTY_BYTES;
    this.#start = 0;
    this.#end = 0;
    this.#ownsBuffer = true;
  }

  /** The bytes missing from the current message, once its length is known. Later calls return 0. */
  takeMissing(): number {
    if (this.#isMissingReported) return 0;
    const missing = this.#missing();
    this.#isMissingReported = missing > 0;
    return missing;
  }

  /** Whether EOF here would truncate a message. As in grpc-go, a partial prefix is ignored. */
  get isInMessage(): boolean {
    return this.#end - this.#start >= PREFIX_BYTES;
  }

  checkInvariants(): void {
    assert(0 <= this.#start && this.#start <= this.#end, 'reader: start <= end');
    assert(this.#end <= this.#buffer.length, 'reader: end must be within the buffer');
    const isProportional = this.#buffer.length <= GROWTH * this.#end;
    assert(
      !this.#ownsBuffer || this.#isTrusted || isProportional,
      'reader: the buffer must be proportional to the bytes received',
    );
  }

  #missing(): number {
    const waiting = this.#end - this.#start;
    if (waiting < PREFIX_BYTES || this.failure !== undefined) return 0;
    return Math.max(0, PREFIX_BYTES + this.#length() - waiting);
  }

  #length(): number {
    return readU32Be(this.#buffer, this.#start + 1);
  }

  /** Ensures that the reader owns its buffer, and that `bytes` more fit after `#end`. */
  #reserve(bytes: number): void {
    if (this.#ownsBuffer && this.#end + bytes <= this.#buffer.length) return;
    const held = this.#end - this.#start;
    const missing = this.#missing();
    // A client's memory grows with the bytes received, not with the length that the prefix claims.
    const allowed = this.#isTrusted ? Infinity : GROWTH * held;
    const wanted = missing > 0 ? Math.min(allowed, held + missing) : GROWTH * held;
    const buffer = new Uint8Array(Math.max(held + bytes, wanted));
    buffer.set(this.#buffer.subarray(this.#start, this.#end));
    this.#buffer = buffer;
    this.#start = 0;
    this.#end = held;
    this.#ownsBuffer = true;
  }
}

/** A reader for a call's requests. It rejects at its prefix a message that the stream cannot hold. */
export function requestReader(
  { messageBytesMax }: { readonly messageBytesMax: number },
  stream: Pick<Http2Stream, 'messageBytesMax'>,
): MessageReader {
  return new MessageReader(Math.min(messageBytesMax, stream.messageBytesMax));
}

/** Grows the flow-control window, once per message, to fit the rest of an incomplete message. */
export function growWindowForMessage(
  reader: MessageReader,
  stream: Pick<Http2Stream, 'expect'>,
): void {
  const missing = reader.takeMissing();
  if (missing > 0) stream.expect(missing);
}
