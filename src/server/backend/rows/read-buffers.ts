/**
 * Buffers for reads whose bytes are needed only briefly. With a new buffer for each read, a scan of
 * 100 MB makes V8 collect the whole heap several times.
 */
import { BufferPool } from '../../../base/spare-buffers.ts';

/** Holds one read of a scan or of a compaction, unless its chunks are very large. */
export const READ_BUFFER_BYTES: number = 1024 * 1024;

export class ReadBuffers {
  readonly #pool = new BufferPool();

  take(): Uint8Array {
    return this.#pool.take(READ_BUFFER_BYTES);
  }

  /** No read into `buffer` may be in progress, and no view of it in use. */
  release(buffer: Uint8Array): void {
    this.#pool.release(buffer);
  }
}
