/**
 * Reuses the pages of long responses. V8 collects its whole heap for every 64 MiB of new buffers,
 * which took a quarter of the CPU time of a list.
 *
 * Free pages are held weakly, so they are garbage like any other: the next full collection takes
 * them, and they need no limit.
 */

/** Below malloc's mmap threshold, so that pages are not mapped and unmapped each time. */
export const PAGE_BYTES = 65_536;

export class ResponsePages {
  readonly #free: WeakRef<ArrayBuffer>[] = [];
  readonly #taken = new WeakSet<ArrayBufferLike>();

  /** A page with arbitrary content. It must be filled from its start, for one response. */
  take(): Uint8Array {
    let buffer: ArrayBuffer | undefined;
    while (buffer === undefined && this.#free.length > 0) buffer = this.#free.pop()?.deref();
    buffer ??= new ArrayBuffer(PAGE_BYTES);
    this.#taken.add(buffer);
    return new Uint8Array(buffer);
  }

  /** Whether `chunk` is the last part of a page of this pool. */
  endsPage(chunk: Uint8Array): boolean {
    return chunk.byteOffset + chunk.length === PAGE_BYTES && this.#taken.has(chunk.buffer);
  }

  /** Frees the page that `chunk` ends, if any. Nothing may read any part of that page again. */
  release(chunk: Uint8Array): void {
    if (!this.endsPage(chunk)) return;
    this.#taken.delete(chunk.buffer);
    this.#free.push(new WeakRef(chunk.buffer as ArrayBuffer));
  }
}

export const responsePages: ResponsePages = new ResponsePages();
