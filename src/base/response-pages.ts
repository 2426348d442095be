/** Reuses the pages of long responses. Collecting new ones would take a quarter of a list's CPU time. */
import { BufferPool } from './spare-buffers.ts';

/** Below malloc's mmap threshold, so that pages are not mapped and unmapped each time. */
export const PAGE_BYTES = 65_536;

export class ResponsePages {
  readonly #pool = new BufferPool();
  readonly #taken = new WeakSet<ArrayBufferLike>();

  /** A page with arbitrary content. It must be filled from its start, for one response. */
  take(): Uint8Array {
    const page = this.#pool.take(PAGE_BYTES);
    this.#taken.add(page.buffer);
    return page;
  }

  /** Whether `chunk` is the last part of a page of this pool. */
  endsPage(chunk: Uint8Array): boolean {
    return chunk.byteOffset + chunk.length === PAGE_BYTES && this.#taken.has(chunk.buffer);
  }

  /** Frees the page that `chunk` ends, if any. Nothing may read any part of that page again. */
  release(chunk: Uint8Array): void {
    if (!this.endsPage(chunk)) return;
    this.#taken.delete(chunk.buffer);
    this.#pool.release(chunk);
  }
}

export const responsePages: ResponsePages = new ResponsePages();
