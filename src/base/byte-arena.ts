/**
 * Copies of small byte strings that come and go together, such as the entries of a log, side by
 * side in few large buffers: a buffer for each costs an allocation, and V8 looks at every one of
 * them whenever it collects garbage.
 *
 * A copy keeps its whole underlying buffer alive, so what is to be kept for long needs one of its
 * own.
 */
import { EMPTY_BYTES } from './bytes.ts';

const BUFFER_BYTES = 65_536;
/** From here on a string gets a buffer of its own. */
const LARGE_BYTES = 4096;

/** The next multiple of 8. Between other places V8 copies from and to shared memory byte by byte. */
export function aligned(length: number): number {
  return length + (-length & 7);
}

export class ByteArena {
  #buffer = new ArrayBuffer(0);
  #fill = BUFFER_BYTES;

  /** Returns `length` zeros that nobody else writes to. */
  take(length: number): Uint8Array {
    if (length >= LARGE_BYTES) return new Uint8Array(length);
    if (length === 0) return EMPTY_BYTES;
    if (BUFFER_BYTES - this.#fill < length) {
      this.#buffer = new ArrayBuffer(BUFFER_BYTES);
      this.#fill = 0;
    }
    const start = this.#fill;
    this.#fill += aligned(length);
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

/** For bytes that are gone within a turn or two, such as answers on their way to a socket. */
export const briefBytes: ByteArena = new ByteArena();
