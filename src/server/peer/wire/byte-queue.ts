/**
 * Collects bytes that come in, to be taken out in other portions. Memory grows with the bytes that
 * have come, never with a length that a sender claims, and tiny chunks cost no more than large
 * ones.
 */
import { assert } from '../../../base/assert.ts';
import { readU64Be } from '../../../base/bytes.ts';

const INITIAL_BYTES = 4096;
/** A larger buffer is replaced by a small one as soon as it is empty. */
const KEPT_BYTES_MAX = 1 << 20;

export class ByteQueue {
  #buffer: Uint8Array = new Uint8Array(INITIAL_BYTES);
  /** The waiting bytes are `buffer[start, end)`. */
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /** Adds a copy of `chunk`. */
  push(chunk: Uint8Array): void {
    this.#reserve(chunk.length);
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /** The waiting byte at a position, without taking it; 0 is the next one. */
  byteAt(at: number): number {
    assert(at < this.length, 'a byte that has come');
    return this.#buffer[this.#start + at] as number;
  }

  /** The big-endian number in the 8 waiting bytes from `at` on. It is not exact from 2^53 on. */
  u64At(at: number): number {
    assert(at + 8 <= this.length, 'bytes that have come');
    return readU64Be(this.#buffer, this.#start + at);
  }

  skip(count: number): void {
    assert(count <= this.length, 'skipped is what has come');
    this.#start += count;
    if (this.#start < this.#end) return;
    this.#start = 0;
    this.#end = 0;
    if (this.#buffer.length > KEPT_BYTES_MAX) this.#buffer = new Uint8Array(INITIAL_BYTES);
  }

  /** Takes the next `count` bytes, as a copy. */
  take(count: number): Uint8Array {
    const bytes = this.#buffer.slice(this.#start, this.#start + count);
    this.skip(count);
    return bytes;
  }

  checkInvariants(): void {
    assert(this.#start <= this.#end, 'nothing is taken that has not come');
    assert(this.#end <= this.#buffer.length, 'what waits is in the buffer');
    assert(this.#start < this.#end || this.#start === 0, 'an empty queue starts at offset 0');
  }

  #reserve(count: number): void {
    if (this.#end + count <= this.#buffer.length) return;
    const needed = this.length + count;
    const isRoomy = needed * 2 <= this.#buffer.length;
    const grown = isRoomy
      ? this.#buffer
      : new Uint8Array(Math.max(needed, Math.min(this.#buffer.length * 2, 2 * needed)));
    grown.set(this.#buffer.subarray(this.#start, this.#end));
    this.#end = this.length;
    this.#start = 0;
    this.#buffer = grown;
  }
}
