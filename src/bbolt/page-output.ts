/**
 * Buffers the pages of a file being written, in order, until the caller drains them with `take`.
 */

import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { NodeDraft } from './node-draft.ts';
import { META_PAGES } from './page-format.ts';
import type { NodeOutput } from './tree-writer.ts';

/** Pages are allocated in blocks: a buffer per page would cause too much garbage collection. */
const BLOCK_BYTES = 65_536;
/** A block that is reused holds the pages of a megabyte of rows. */
const REUSED_BLOCK_BYTES: number = 2 << 20;

export class PageOutput implements NodeOutput {
  /** The number of pages so far, including the meta pages. Also the ID of the next page. */
  pages: number = META_PAGES;
  /** Bytes of buffered output that the next {@link take} will return. */
  pendingBytes = 0;
  readonly keepsPages: boolean;
  readonly #pageBytes: number;
  #pending: Uint8Array[] = [];
  /** The block being filled. [`#start`, `#fill`) is not in `#pending` yet; the rest is zero. */
  #block: Uint8Array = EMPTY_BYTES;
  #start = 0;
  #fill = 0;

  /** If `keepsPages` is false, pages are counted but not serialized, to measure the file's size. */
  constructor(options: { readonly pageBytes: number; readonly keepsPages: boolean }) {
    this.#pageBytes = options.pageBytes;
    this.keepsPages = options.keepsPages;
  }

  write(node: NodeDraft): number {
    const id = this.pages;
    const pages = Math.ceil(node.bytes / this.#pageBytes);
    this.pages += pages;
    if (this.keepsPages) node.writeTo(this.#allocate(pages * this.#pageBytes), id, pages - 1);
    return id;
  }

  append(bytes: Uint8Array): void {
    this.#endPart();
    this.#pending.push(bytes);
    this.pendingBytes += bytes.length;
  }

  /** Returns all pending bytes in order. They are valid until {@link reuseTaken}. */
  take(): Uint8Array[] {
    this.#endPart();
    const taken = this.#pending;
    this.#pending = [];
    this.pendingBytes = 0;
    return taken;
  }

  /** Lets later pages overwrite the buffers that {@link take} has returned. */
  reuseTaken(): void {
    assert(this.pendingBytes === 0, 'pages must be taken before their buffers are reused');
    if (this.#block.length < REUSED_BLOCK_BYTES) this.#block = new Uint8Array(REUSED_BLOCK_BYTES);
    else this.#block.fill(0, 0, this.#fill);
    this.#start = 0;
    this.#fill = 0;
  }

  /** Allocates zeroed space for the next `bytes` of the file. */
  #allocate(bytes: number): Uint8Array {
    if (this.#fill + bytes > this.#block.length) {
      this.#endPart();
      this.#block = new Uint8Array(Math.max(bytes, BLOCK_BYTES));
      this.#start = 0;
      this.#fill = 0;
    }
    const space = this.#block.subarray(this.#fill, this.#fill + bytes);
    this.#fill += bytes;
    this.pendingBytes += bytes;
    return space;
  }

  #endPart(): void {
    if (this.#fill > this.#start) this.#pending.push(this.#block.subarray(this.#start, this.#fill));
    this.#start = this.#fill;
  }

  checkInvariants(): void {
    const waiting = this.#fill - this.#start;
    const bytes = this.#pending.reduce((sum, part) => sum + part.length, waiting);
    assert(bytes === this.pendingBytes, 'pendingBytes must match the pending pages');
    assert(bytes % this.#pageBytes === 0, 'the pending bytes must be whole pages');
  }
}
