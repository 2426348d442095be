/** The queued response body of one stream. gRPC message prefixes are generated on output. */
import { assert, defined } from '../base/assert.ts';
import { copyBytes } from '../base/bytes.ts';

/** Length of the gRPC message prefix: a 1-byte compressed flag and a 4-byte message length. */
export const MESSAGE_PREFIX_BYTES = 5;

/**
 * {@link SendBuffer.unpin} copies only chunks shorter than this. Such a chunk may be a view of a
 * pooled 64 KiB buffer, of which it uses less than half.
 */
const SHORT_BYTES = 32_768;

/** Called during a flush, with a chunk that has been copied to the output, as have all before it. */
export type ChunkListener = (chunk: Uint8Array) => void;

class Chunk {
  bytes: Uint8Array;
  /** Length of the prefix to send before `bytes`: 0 or {@link MESSAGE_PREFIX_BYTES}. */
  readonly prefixBytes: number;
  readonly onSent: ChunkListener | undefined;
  next: Chunk | undefined = undefined;

  constructor(bytes: Uint8Array, prefixBytes: number, onSent: ChunkListener | undefined) {
    this.bytes = bytes;
    this.prefixBytes = prefixBytes;
    this.onSent = onSent;
  }
}

export class SendBuffer {
  /** Unsent bytes, including prefixes. */
  length = 0;
  #first: Chunk | undefined = undefined;
  #last: Chunk | undefined = undefined;
  /** The last chunk that {@link unpin} processed, if it is still queued. */
  #unpinned: Chunk | undefined = undefined;
  /** Bytes of the first chunk that have been sent, including its prefix. */
  #sentBytes = 0;

  /** Bytes retained in memory. A partly sent chunk counts in full. */
  get heldBytes(): number {
    return this.length + this.#sentBytes;
  }

  /** Appends `bytes`, which must not change any more. */
  add(bytes: Uint8Array, prefixBytes: number, onSent?: ChunkListener): void {
    if (bytes.length + prefixBytes === 0) return;
    const chunk = new Chunk(bytes, prefixBytes, onSent);
    if (this.#last === undefined) this.#first = chunk;
    else this.#last.next = chunk;
    this.#last = chunk;
    this.length += bytes.length + prefixBytes;
  }

  /** Dequeues the first `count` bytes, and copies them to `target` at offset `at`. */
  moveTo(target: Uint8Array, at: number, count: number): void {
    const end = at + count;
    let next = at;
    while (next < end) {
      const chunk = defined(this.#first, 'send buffer: the requested bytes must be buffered');
      next = this.#movePrefix(chunk, target, next, end);
      next = this.#moveBytes(chunk, target, next, end);
      if (this.#sentBytes === chunk.prefixBytes + chunk.bytes.length) this.#dropFirst(chunk);
    }
    this.length -= count;
  }

  /** Copies short chunks out of larger buffers, which they would otherwise keep alive. */
  unpin(): void {
    let chunk = this.#unpinned === undefined ? this.#first : this.#unpinned.next;
    for (; chunk !== undefined; chunk = chunk.next) {
      const { length, buffer } = chunk.bytes;
      if (length < SHORT_BYTES && 2 * length < buffer.byteLength)
        chunk.bytes = copyBytes(chunk.bytes);
    }
    this.#unpinned = this.#last;
  }

  clear(): void {
    this.#unpinned = undefined;
    this.#first = undefined;
    this.#last = undefined;
    this.#sentBytes = 0;
    this.length = 0;
  }

  checkInvariants(): void {
    let length = -this.#sentBytes;
    let last: Chunk | undefined;
    for (let chunk = this.#first; chunk !== undefined; chunk = chunk.next) {
      length += chunk.prefixBytes + chunk.bytes.length;
      last = chunk;
    }
    assert(length === this.length, 'send buffer: the length must match the chunks');
    assert(last === this.#last, 'send buffer: the tail must be the last chunk');
  }

  /**
   * Writes as much of the chunk's unsent gRPC prefix as fits into `target[at, end)`. Returns the
   * offset after the last byte written.
   */
  #movePrefix(chunk: Chunk, target: Uint8Array, at: number, end: number): number {
    const length = chunk.bytes.length;
    let next = at;
    while (this.#sentBytes < chunk.prefixBytes && next < end) {
      // A compressed flag of 0, then the big-endian length.
      const shift = 8 * (MESSAGE_PREFIX_BYTES - 1 - this.#sentBytes);
      target[next++] = shift === 32 ? 0 : length >>> shift;
      this.#sentBytes++;
    }
    return next;
  }

  #moveBytes(chunk: Chunk, target: Uint8Array, at: number, end: number): number {
    const from = this.#sentBytes - chunk.prefixBytes;
    const count = Math.min(end - at, chunk.bytes.length - from);
    if (count <= 0) return at;
    const isWhole = count === chunk.bytes.length;
    target.set(isWhole ? chunk.bytes : chunk.bytes.subarray(from, from + count), at);
    this.#sentBytes += count;
    return at + count;
  }

  #dropFirst(chunk: Chunk): void {
    this.#first = chunk.next;
    if (chunk === this.#unpinned) this.#unpinned = undefined;
    if (chunk.next === undefined) this.#last = undefined;
    // Unlink, or a chunk in V8's old generation would keep all its successors alive in minor GCs.
    chunk.next = undefined;
    this.#sentBytes = 0;
    chunk.onSent?.(chunk.bytes);
  }
}
