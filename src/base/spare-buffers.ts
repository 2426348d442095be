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

/**
 * Holds a spare buffer, and is itself held weakly meanwhile. A transferred buffer arrives as a new object,
 * and Node.js 26 clears a weak reference to a new object in any minor collection. A slot is reused, and so ages.
 */
class Slot {
  buffer: ArrayBufferLike | undefined = undefined;
  readonly weakly: WeakRef<Slot> = new WeakRef(this);
}

/** For buffers of which several are in use at a time. */
export class BufferPool {
  readonly #free: WeakRef<Slot>[] = [];
  readonly #emptySlots: Slot[] = [];

  /** A whole buffer of at least `length` bytes. Drops the shorter ones that it passes. */
  take(length: number): Uint8Array {
    while (this.#free.length > 0) {
      const slot = this.#free.pop()?.deref();
      if (slot === undefined) continue;
      const { buffer } = slot;
      slot.buffer = undefined;
      this.#emptySlots.push(slot);
      if (buffer !== undefined && buffer.byteLength >= length) return new Uint8Array(buffer);
    }
    return new Uint8Array(length);
  }

  /** Takes back the buffer of a view. Nothing may use any part of that buffer again. */
  release({ buffer }: Uint8Array): void {
    if (buffer.byteLength > REUSED_BYTES_MAX) return;
    const slot = this.#emptySlots.pop() ?? new Slot();
    slot.buffer = buffer;
    this.#free.push(slot.weakly);
  }
}

/** For an owner that uses one buffer at a time, and returns to a short one between messages. */
export class ScratchBuffer {
  #short: Uint8Array = EMPTY_BYTES;
  readonly #long = new BufferPool();

  get short(): Uint8Array {
    return this.#short;
  }

  /** A whole buffer of at least `length` bytes. A long one belongs to the caller until it is released. */
  grow(length: number): Uint8Array {
    if (length > SHORT_BYTES_MAX) return this.#long.take(length);
    this.#short = new Uint8Array(length);
    return this.#short;
  }

  /** Lets `grow` return `buffer` again. Returns the short buffer. */
  release(buffer: Uint8Array): Uint8Array {
    if (buffer.length > SHORT_BYTES_MAX) this.#long.release(buffer);
    return this.#short;
  }
}
