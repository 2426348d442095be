/**
 * Reuse of large buffers. V8 collects its whole heap for every few dozen MiB of new buffers, so a busy
 * path must reuse them. But buffers that are simply kept grow to the largest burst ever, and stay.
 *
 * So spare buffers are held weakly: a full collection frees those that are not in use, like any other
 * garbage. Callers cannot observe that, since a buffer's content is arbitrary in either case.
 */
import { EMPTY_BYTES } from './bytes.ts';

/** A scratch buffer of up to this size is kept for ever. */
export const SHORT_BYTES_MAX = 65_536;
/** A larger buffer is not reused, or a stream of smaller messages could keep it alive. */
export const REUSED_BYTES_MAX: number = 4 * 1024 * 1024;

/** For buffers of which several are in use at a time. */
export class BufferPool {
  readonly #free: WeakRef<ArrayBufferLike>[] = [];

  /** A whole buffer of at least `length` bytes. Drops the shorter ones that it passes. */
  take(length: number): Uint8Array {
    while (this.#free.length > 0) {
      const buffer = this.#free.pop()?.deref();
      if (buffer !== undefined && buffer.byteLength >= length) return new Uint8Array(buffer);
    }
    return new Uint8Array(length);
  }

  /** Takes back the buffer of a view. Nothing may use any part of that buffer again. */
  release({ buffer }: Uint8Array): void {
    if (buffer.byteLength <= REUSED_BYTES_MAX) this.#free.push(new WeakRef(buffer));
  }
}

/** For an owner that uses one buffer at a time, and returns to {@link short} between messages. */
export class ScratchBuffer {
  #short: Uint8Array = EMPTY_BYTES;
  #long: WeakRef<Uint8Array> | undefined;

  get short(): Uint8Array {
    return this.#short;
  }

  /** A whole buffer of at least `length` bytes. It may be the last long one again. */
  grow(length: number): Uint8Array {
    if (length <= SHORT_BYTES_MAX) {
      this.#short = new Uint8Array(length);
      return this.#short;
    }
    const spare = this.#long?.deref();
    if (spare !== undefined && spare.length >= length) return spare;
    const long = new Uint8Array(length);
    if (length <= REUSED_BYTES_MAX) this.#long = new WeakRef(long);
    return long;
  }

  /** To be called when the owner gives a long buffer away. */
  forgetLong(): void {
    this.#long = undefined;
  }
}
