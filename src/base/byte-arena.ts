/**
 * An arena allocator for small byte strings with similar lifetimes, such as raft entries. A
 * separate ArrayBuffer for each would cost an allocation, and work in every garbage collection.
 *
 * Each result keeps its whole shared buffer alive, so do not use the arena for long-lived data.
 */
import { EMPTY_BYTES } from './bytes.ts';
import { LASTING_BYTES_MIN, type OwnedBytes, owned, skewOf } from './owned-bytes.ts';

const BUFFER_BYTES = 65_536;
/** Allocations of at least this size get their own buffer. */
const LARGE_BYTES = 4096;

/** Rounds up to a multiple of 8. At unaligned offsets, V8 copies shared memory byte by byte. */
export function aligned(length: number): number {
  return length + (-length & 7);
}

export class ByteArena {
  #buffer = new ArrayBuffer(0);
  #fill = BUFFER_BYTES;

  /** Allocates `length` zeroed bytes for the caller's exclusive use, `skew` bytes after an aligned offset. */
  take(length: number, skew = 0): Uint8Array {
    if (length >= LARGE_BYTES) return new Uint8Array(new ArrayBuffer(skew + length), skew);
    if (length === 0) return EMPTY_BYTES;
    if (BUFFER_BYTES - this.#fill < skew + length) {
      this.#buffer = new ArrayBuffer(BUFFER_BYTES);
      this.#fill = 0;
    }
    const start = this.#fill + skew;
    this.#fill += aligned(skew + length);
    return new Uint8Array(this.#buffer, start, length);
  }

  /** Returns a copy of `bytes` that is never written to again. */
  copy(bytes: Uint8Array): Uint8Array {
    if (bytes.length >= LARGE_BYTES) return new Uint8Array(bytes);
    const copy = this.take(bytes.length);
    copy.set(bytes);
    return copy;
  }
}

/** The arena for bytes that live for an event loop turn or two, such as outgoing responses. */
export const briefBytes: ByteArena = new ByteArena();

/** The bytes of a lent view, for the rest of a request. */
export function retained(view: Uint8Array): OwnedBytes {
  if (view.length >= LASTING_BYTES_MIN) return owned(view);
  const copy = briefBytes.take(view.length, skewOf(view));
  copy.set(view);
  return copy as OwnedBytes;
}
