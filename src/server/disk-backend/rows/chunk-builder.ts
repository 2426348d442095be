/** Packs rows into chunks, and chunks into pages: buffers that are written to disk unchanged. */
import { assert } from '../../../base/assert.ts';
import type { BackendRow } from '../../../base/ports/backend.ts';
import { BufferPool } from '../../../base/spare-buffers.ts';
import { firstKey, KEY_BYTES_MAX, rowBytes, writeRow } from './chunk.ts';

/**
 * A chunk ends with the row that reaches this size. Larger chunks need fewer addresses in LevelDB;
 * smaller ones make it cheaper to read a single row.
 */
export const CHUNK_BYTES = 8192;
export const PAGE_BYTES: number = 256 * 1024;

/** A buffer of consecutive chunks, which are written together. */
export interface Page {
  readonly bytes: Uint8Array;
  /** The length of the filled prefix of `bytes`. */
  used: number;
}

/** A chunk that is complete. Its bytes are `page.bytes[start, end)`. */
export interface WrittenChunk {
  /** The key of its first row, as a view of the page. */
  readonly key: Uint8Array;
  readonly page: Page;
  readonly start: number;
  readonly end: number;
}

/** Reuses pages. With new pages for each batch, V8 would run a full GC several times a second. */
export class PagePool {
  readonly #regular = new BufferPool();
  readonly #long = new BufferPool();

  /** Returns an empty page with a capacity of at least `bytes`, and at least {@link PAGE_BYTES}. */
  take(bytes: number): Page {
    return { bytes: this.#poolFor(bytes).take(Math.max(bytes, PAGE_BYTES)), used: 0 };
  }

  /** Returns a page to the pool. Its bytes must no longer be in use. */
  release({ bytes }: Page): void {
    this.#poolFor(bytes.length).release(bytes);
  }

  #poolFor(bytes: number): BufferPool {
    return bytes > PAGE_BYTES ? this.#long : this.#regular;
  }
}

export class ChunkBuilder {
  /** The chunks that are complete. */
  readonly chunks: WrittenChunk[] = [];
  /** The pages with the chunks, in the order in which they are to be written. */
  readonly pages: Page[] = [];
  readonly #pool: PagePool;
  /** The last page, which rows are added to. */
  #page: Page | undefined;
  /** The offset of the open chunk in the last page. */
  #start = 0;

  constructor(pool: PagePool) {
    this.#pool = pool;
  }

  /** Adds a copy of the row. Keys must be added in ascending order. */
  add(row: BackendRow): void {
    assert(row.key.length <= KEY_BYTES_MAX, "a row's key must not exceed KEY_BYTES_MAX");
    const page = this.#pageFor(rowBytes(row.key, row.value));
    page.used = writeRow(page.bytes, page.used, row);
    if (page.used - this.#start >= CHUNK_BYTES) this.endChunk();
  }

  /** Completes the open chunk: the next row begins a new one. */
  endChunk(): void {
    const page = this.#page;
    if (page === undefined || page.used === this.#start) return;
    const start = this.#start;
    this.chunks.push({ key: firstKey(page.bytes, start), page, start, end: page.used });
    this.#start = page.used;
  }

  /** Returns the pages to the pool, after the chunks were written or discarded. */
  release(): void {
    for (const page of this.pages.splice(0)) this.#pool.release(page);
    this.chunks.length = 0;
    this.#page = undefined;
  }

  #pageFor(bytes: number): Page {
    if (this.#page !== undefined && this.#page.bytes.length - this.#page.used >= bytes) {
      return this.#page;
    }
    this.endChunk();
    const page = this.#pool.take(bytes);
    this.#page = page;
    this.#start = 0;
    this.pages.push(page);
    return page;
  }
}
