/**
 * Writes the protobuf wire format from back to front: the last field first, and of each field
 * the value, then its length, then its tag. So every length is known when it is written, and
 * one pass gives the shortest encoding.
 */
import { assert } from '../../base/assert.ts';
import { briefBytes } from '../../base/byte-arena.ts';
import { writeU32Be, writeU64Be } from '../../base/bytes.ts';
import { highHalf, lowHalf } from '../../base/halves.ts';
import { ScratchBuffer, SHORT_BYTES_MAX } from '../../base/spare-buffers.ts';
import { utf8Bytes } from '../../base/utf8.ts';

const INITIAL_BYTES = 1024;

/**
 * Messages up to this size, in bytes, are copied out of the buffer. A larger one may go to the
 * caller in the buffer it was written in.
 */
export const COPIED_BYTES_MAX: number = SHORT_BYTES_MAX;

/** `finish` returns a large message without copying if at most 1/16 of its size is wasted. */
const SPARE_PART_MAX = 16;

/** V8 stores typed arrays up to this size on its heap, without allocating a backing store. */
const ON_HEAP_BYTES = 64;

/** Encodes one message at a time: call `reset`, write the fields, then call `finish` or `view`. */
export class Writer {
  readonly #scratch = new ScratchBuffer();
  #buffer = this.#scratch.grow(INITIAL_BYTES);
  #memory = this.#buffer.buffer;
  /** The message so far is buffer[at, buffer.length). */
  #at: number = INITIAL_BYTES;

  /** Bytes written since `reset`. Save it before writing a value, as the `mark` for `delimit`. */
  get length(): number {
    return this.#buffer.length - this.#at;
  }

  reset(): void {
    if (this.#buffer.length > SHORT_BYTES_MAX) this.#use(this.#scratch.release(this.#buffer));
    this.#at = this.#buffer.length;
  }

  /** A zero-copy view of the message, valid until the next `reset`. */
  view(): Uint8Array {
    return new Uint8Array(this.#memory, this.#at, this.length);
  }

  /** Returns the message in memory that the caller owns. Call `reset` before writing again. */
  finish(): Uint8Array {
    if (this.length <= COPIED_BYTES_MAX) return this.#buffer.slice(this.#at);
    const message = this.view();
    // A view keeps the whole buffer alive, so copy the message if much of the buffer is unused.
    const isCopied = this.#at > message.length / SPARE_PART_MAX;
    // An idle writer must not keep a large buffer until its next reset.
    this.#use(isCopied ? this.#scratch.release(this.#buffer) : this.#scratch.short);
    return isCopied ? new Uint8Array(message) : message;
  }

  /** Like `finish`, for a short-lived message: a small one is allocated in {@link briefBytes}. */
  finishBrief(): Uint8Array {
    const { length } = this;
    return length <= ON_HEAP_BYTES || length > COPIED_BYTES_MAX
      ? this.finish()
      : briefBytes.copy(this.view());
  }

  /** Reserves `size` bytes up front, for callers that know the length of the message. */
  expect(size: number): void {
    this.#reserve(size);
  }

  tag(tag: number): void {
    this.uint32(tag);
  }

  /** Prepends the length of the bytes written since `mark`, an earlier value of `this.length`. */
  delimit(mark: number): void {
    this.uint32(this.length - mark);
  }

  bool(value: boolean): void {
    this.#reserve(1);
    this.#buffer[--this.#at] = value ? 1 : 0;
  }

  /** An enum value; a negative one takes ten bytes, as the format requires. */
  enum(value: number): void {
    this.#varint(value >>> 0, value < 0 ? 0xffff_ffff : 0);
  }

  uint32(value: number): void {
    if (value < 0x80) {
      this.#reserve(1);
      this.#buffer[--this.#at] = value;
      return;
    }
    this.#varint(value >>> 0, 0);
  }

  /** An int64 held as a number. */
  int64Counter(value: number): void {
    assert(Number.isSafeInteger(value), 'a counter must be a safe integer');
    this.#varint(value >>> 0, Math.floor(value / 0x1_0000_0000) >>> 0);
  }

  /** A uint64 held as a number. */
  uint64Counter(value: number): void {
    assert(
      Number.isSafeInteger(value) && value >= 0,
      'a counter must be a safe integer, and not negative',
    );
    this.#varint(value >>> 0, Math.floor(value / 0x1_0000_0000));
  }

  /** The low 64 bits of `value`. */
  int64(value: bigint): void {
    this.uint64(value);
  }

  /** The low 64 bits of `value`. */
  uint64(value: bigint): void {
    this.#varint(lowHalf(value), highHalf(value));
  }

  /** The low 64 bits of `value`, in eight bytes. */
  fixed64(value: bigint): void {
    this.#reserve(8);
    this.#at -= 8;
    new DataView(this.#memory).setBigUint64(this.#at, value, true);
  }

  /**
   * Eight bytes, big-endian: the length or count that some peer streams put before a message. It is
   * not part of the protobuf format.
   */
  u64Be(value: number): void {
    this.#reserve(8);
    this.#at -= 8;
    writeU64Be(this.#buffer, this.#at, value);
  }

  /**
   * Prepends the 5-byte gRPC frame header (uncompressed) to the bytes written since `mark`, an
   * earlier value of `this.length`.
   */
  grpcPrefix(mark: number): void {
    const length = this.length - mark;
    this.#reserve(5);
    this.#at -= 5;
    this.#buffer[this.#at] = 0;
    writeU32Be(this.#buffer, this.#at + 1, length);
  }

  /** Copies `value`, with its length before it. */
  bytes(value: Uint8Array): void {
    this.fields(value);
    this.uint32(value.length);
  }

  /** Copies fields that are encoded already. */
  fields(encoded: Uint8Array): void {
    this.#reserve(encoded.length);
    this.#at -= encoded.length;
    this.#buffer.set(encoded, this.#at);
  }

  string(value: string): void {
    const mark = this.length;
    this.#reserve(value.length);
    let at = this.#at;
    for (let i = value.length - 1; i >= 0; i--) {
      const unit = value.charCodeAt(i);
      if (unit >= 0x80) {
        this.bytes(utf8Bytes(value));
        return;
      }
      this.#buffer[--at] = unit;
    }
    this.#at = at;
    this.delimit(mark);
  }

  #varint(low: number, high: number): void {
    const size = varintSize(low, high);
    this.#reserve(size);
    this.#at -= size;
    const buffer = this.#buffer;
    let at = this.#at;
    let rest = low;
    let restHigh = high;
    for (let left = size; left > 1; left--) {
      buffer[at++] = (rest & 0x7f) | 0x80;
      rest = ((rest >>> 7) | (restHigh << 25)) >>> 0;
      restHigh >>>= 7;
    }
    buffer[at] = rest;
  }

  /** Ensures that `size` more bytes can be prepended. */
  #reserve(size: number): void {
    if (size > this.#at) this.#grow(size);
  }

  #grow(size: number): void {
    const written = this.view();
    // The headroom keeps the tags and lengths before a long value from doubling the buffer again.
    const length = Math.max(this.#buffer.length * 2, written.length + size + INITIAL_BYTES);
    this.#use(this.#scratch.grow(length));
    this.fields(written);
  }

  #use(buffer: Uint8Array): void {
    this.#buffer = buffer;
    this.#memory = buffer.buffer;
    this.#at = buffer.length;
  }
}

/** Bytes that the varint of high * 2^32 + low takes, 1 to 10. */
function varintSize(low: number, high: number): number {
  if (high === 0) {
    if (low < 0x80) return 1;
    if (low < 0x4000) return 2;
    if (low < 0x20_0000) return 3;
    return low < 0x1000_0000 ? 4 : 5;
  }
  if (high < 0x8) return 5;
  if (high < 0x400) return 6;
  if (high < 0x2_0000) return 7;
  if (high < 0x100_0000) return 8;
  return high < 0x8000_0000 ? 9 : 10;
}

/** Shared by every `encode`. Encoding is synchronous, so one writer is enough. */
export const sharedWriter: Writer = new Writer();

/** Like the codec's `encode`, for a short-lived result; see {@link Writer.finishBrief}. */
export function encodeBrief<T>(
  codec: { write(message: T, writer: Writer): void },
  message: T,
): Uint8Array {
  sharedWriter.reset();
  codec.write(message, sharedWriter);
  return sharedWriter.finishBrief();
}
