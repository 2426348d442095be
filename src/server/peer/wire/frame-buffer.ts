/** Concatenates the frames of a stream, so that they are sent in one write. */
import { EMPTY_BYTES, writeU64Be } from '../../../base/bytes.ts';
import { ScratchBuffer } from '../../../base/spare-buffers.ts';

const INITIAL_BYTES = 16_384;

export class FrameBuffer {
  readonly #scratch = new ScratchBuffer();
  #buffer: Uint8Array = EMPTY_BYTES;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }

  /** Appends a 64-bit big-endian number. */
  u64(value: number): void {
    this.#reserve(8);
    writeU64Be(this.#buffer, this.#length, value);
    this.#length += 8;
  }

  /** Appends bytes with a 64-bit length prefix. */
  delimited(bytes: Uint8Array): void {
    this.u64(bytes.length);
    this.raw(bytes);
  }

  /** Appends bytes without a prefix. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Removes and returns the buffered frames. The next frame overwrites the returned bytes. */
  take(): Uint8Array {
    const written = this.#buffer.subarray(0, this.#length);
    this.#buffer = this.#scratch.release(this.#buffer);
    this.#length = 0;
    return written;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#buffer.length) return;
    // A long frame gets space for the few bytes that follow it, which would double the buffer.
    const grown = this.#scratch.grow(Math.max(needed + INITIAL_BYTES, this.#buffer.length * 2));
    grown.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = grown;
  }
}
