/**
 * A FIFO buffer of received bytes. Memory grows with the bytes received, never with a length that
 * the sender claims, and there is no per-chunk overhead.
 */
import { assert } from '../../../base/assert.ts';
import { ByteArena } from '../../../base/byte-arena.ts';
import { readU64Be } from '../../../base/bytes.ts';
import { ScratchBuffer } from '../../../base/spare-buffers.ts';

const INITIAL_BYTES = 4096;

/** For received entries, which stay in the raft log, and leave it in this order. */
const entryBytes = new ByteArena();

export class ByteQueue {
  readonly #scratch = new ScratchBuffer();
  #buffer: Uint8Array = this.#scratch.grow(INITIAL_BYTES);
  /** The queued bytes are `buffer[start, end)`. */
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

  /** Peeks at the byte at offset `at` from the front of the queue. */
  byteAt(at: number): number {
    assert(at < this.length, 'the byte to read must be in the queue');
    return this.#buffer[this.#start + at] as number;
  }

  /** Peeks at the 64-bit big-endian number at offset `at`. Values from 2^53 up lose precision. */
  u64At(at: number): number {
    assert(at + 8 <= this.length, 'the 8 bytes to read must be in the queue');
    return readU64Be(this.#buffer, this.#start + at);
  }

  skip(count: number): void {
    assert(count <= this.length, 'the bytes to skip must be in the queue');
    this.#start += count;
    if (this.#start < this.#end) return;
    this.#start = 0;
    this.#end = 0;
    this.#buffer = this.#scratch.release(this.#buffer);
  }

  /** Removes the next `count` bytes, and returns a copy of them. */
  take(count: number, arena: ByteArena = entryBytes): Uint8Array {
    const bytes = arena.copy(this.#buffer.subarray(this.#start, this.#start + count));
    this.skip(count);
    return bytes;
  }

  checkInvariants(): void {
    assert(this.#start <= this.#end, "the queue's start must not be after its end");
    assert(this.#end <= this.#buffer.length, 'the queue must end within its buffer');
    assert(this.#start < this.#end || this.#start === 0, 'an empty queue must start at offset 0');
  }

  #reserve(count: number): void {
    if (this.#end + count <= this.#buffer.length) return;
    const needed = this.length + count;
    const canReuse = needed * 2 <= this.#buffer.length;
    const grown = canReuse
      ? this.#buffer
      : this.#scratch.grow(Math.max(needed, Math.min(this.#buffer.length * 2, 2 * needed)));
    grown.set(this.#buffer.subarray(this.#start, this.#end));
    this.#end = this.length;
    this.#start = 0;
    this.#buffer = grown;
  }
}
