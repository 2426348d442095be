/**
 * Reuses the pages of long responses. Collecting new ones would take a quarter of a list's CPU time.
 * A page belongs to one thread at a time: it is transferred to the thread that sends it, and back.
 */
import { BufferPool } from './spare-buffers.ts';

/** Below malloc's mmap threshold, so that pages are not mapped and unmapped each time. */
export const PAGE_BYTES = 65_536;
/** Fewer bytes are not worth a page: only its used part counts towards the memory budget. */
export const PAGE_FILL_MIN: number = PAGE_BYTES / 2;

export class ResponsePages {
  readonly #pool = new BufferPool();
  /** For each page that is complete and not released yet, the offset at which its content ends. */
  readonly #ends = new WeakMap<ArrayBufferLike, number>();

  /** A page with arbitrary content. It must be filled from its start, for one response. */
  take(): Uint8Array {
    return this.#pool.take(PAGE_BYTES);
  }

  /** Declares that a page holds `length` bytes of one response, and that nothing will be added. */
  complete({ buffer }: Uint8Array, length: number): void {
    this.#ends.set(buffer, length);
  }

  /** Whether `chunk` is the last part of a complete page. */
  endsPage(chunk: Uint8Array): boolean {
    return this.#ends.get(chunk.buffer) === chunk.byteOffset + chunk.length;
  }

  /** Frees the page that `chunk` ends, if any. Nothing may read any part of that page again. */
  release(chunk: Uint8Array): void {
    if (!this.endsPage(chunk)) return;
    this.#ends.delete(chunk.buffer);
    this.#pool.release(chunk);
  }

  /** Frees a page that another thread has transferred back. */
  takeBack(page: ArrayBuffer): void {
    this.#pool.release(new Uint8Array(page));
  }
}

export const responsePages: ResponsePages = new ResponsePages();
