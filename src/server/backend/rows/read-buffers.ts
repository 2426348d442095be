/**
 * Buffers for reads whose bytes are needed only briefly. With a new buffer for each read, a scan of
 * 100 MB makes V8 collect the whole heap several times.
 */

/** Holds one read of a scan or of a compaction, unless its chunks are very large. */
export const READ_BUFFER_BYTES: number = 1024 * 1024;
/** One for a scan, and one for the commit that removes its rows. */
const SPARE_BUFFERS = 2;

export class ReadBuffers {
  readonly #spare: Uint8Array[] = [];

  take(): Uint8Array {
    return this.#spare.pop() ?? new Uint8Array(READ_BUFFER_BYTES);
  }

  /** No read into `buffer` may be in progress, and no view of it in use. */
  release(buffer: Uint8Array): void {
    if (this.#spare.length < SPARE_BUFFERS) this.#spare.push(buffer);
  }
}
