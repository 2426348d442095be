/**
 * The directory of chunks in memory: the address of each, by the key of its first row. It is a list
 * of pages in key order, so that no change copies more than a few pages, however many chunks there
 * are.
 *
 * A chunk's number is made of its page and its position there. Numbers ascend with the keys, have
 * gaps, and are valid until a chunk is changed or added anywhere but at the end.
 */
import { assert } from '../../../base/assert.ts';
import { compareBytes } from '../../../base/bytes.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { DirectoryPage, prefixOf } from './directory-page.ts';

const PAGE_CHUNKS = 2048;

/** The keys in [from, to). An omitted bound leaves that side unbounded. */
export interface ChunkSpan {
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
}

/** A chunk that is on disk, and the key of its first row. */
export interface PlacedChunk {
  readonly key: Uint8Array;
  readonly address: ChunkAddress;
}

/** A version of the directory, for detecting later changes. */
export interface DirectoryMark {
  /** The number of changes so far, other than appends. */
  readonly replaced: number;
  readonly size: number;
}

export class ChunkDirectory {
  readonly #pageChunks: number;
  /** In each page, at least half of the entries, and at least one, are live (not removed). */
  #pages: DirectoryPage[] = [];
  #replaced = 0;

  /** `pageChunks` is a multiple of 4; tests use a small one. */
  constructor(pageChunks: number = PAGE_CHUNKS) {
    this.#pageChunks = pageChunks;
  }

  /**
   * The addresses of the chunks that now overlap `span`, in order. Later changes do not affect the
   * iterator, because they copy the pages that it reads.
   */
  addressesIn(span: ChunkSpan): Iterator<ChunkAddress> {
    const snapshot = new ChunkDirectory(this.#pageChunks);
    snapshot.#pages = [...this.#pages];
    for (const page of this.#pages) page.isShared = true;
    return snapshot.#addresses(span);
  }

  /** The current version, to pass to {@link hasOnlyGrown} later. */
  get mark(): DirectoryMark {
    return { replaced: this.#replaced, size: this.size };
  }

  /** Whether all changes since the mark were appends. */
  hasOnlyGrown({ replaced }: DirectoryMark): boolean {
    return replaced === this.#replaced;
  }

  /** The number of the last entry, plus one. */
  get size(): number {
    const last = this.#pages.length - 1;
    return last < 0 ? 0 : last * this.#pageChunks + (this.#pages[last] as DirectoryPage).count;
  }

  /**
   * The number of the last chunk whose key is at most `key`, or -1. Only that chunk can hold `key`.
   */
  floor(key: Uint8Array): number {
    let number = this.#lastUpTo(key);
    while (number >= 0 && !this.#isChunk(number)) number = this.#entryBefore(number);
    return number;
  }

  /** The number of the chunk after `number`, `size` if there is none; -1 gives the first one. */
  next(number: number): number {
    const { size } = this;
    let next = number + 1;
    while (next < size && !this.#isChunk(next)) next++;
    return next;
  }

  /** The key of a chunk, as a view that stays valid. */
  keyAt(number: number): Uint8Array {
    return this.#pageOf(number).keyAt(number % this.#pageChunks);
  }

  addressAt(number: number): ChunkAddress {
    return this.#pageOf(number).addressAt(number % this.#pageChunks);
  }

  /**
   * Sets the address of the chunk that begins with `key`; undefined removes the chunk. Returns its
   * previous address, if it had one.
   */
  set(key: Uint8Array, address: ChunkAddress | undefined): ChunkAddress | undefined {
    const number = this.#lastUpTo(key);
    const at = number % this.#pageChunks;
    if (number < 0 || this.#pageOf(number).compare(at, key) !== 0) {
      if (address !== undefined) this.#insertAfter(number, key, address);
      return undefined;
    }
    this.#replaced++;
    const page = this.#writablePage(this.#indexOf(number));
    const previous = page.isRemoved(at) ? undefined : page.addressAt(at);
    page.setAddress(at, address);
    if (page.removed > page.live) this.#dropRemoved(this.#indexOf(number));
    return previous;
  }

  clear(): void {
    this.#pages.length = 0;
    this.#replaced++;
  }

  /** The row files that hold chunks in the key range. */
  filesIn({ from, to }: ChunkSpan): Set<number> {
    const first = from === undefined ? 0 : Math.max(0, this.floor(from));
    const end = to === undefined ? this.size : this.floor(to) + 1;
    const files = new Set<number>();
    for (let number = this.next(first - 1); number < end; number = this.next(number)) {
      files.add(this.#pageOf(number).fileAt(number % this.#pageChunks));
    }
    return files;
  }

  /** The numbers of all chunks in the file, by descending offset. */
  lastChunksOf(file: number): number[] {
    const offsetOf = (number: number): number =>
      this.#pageOf(number).offsetAt(number % this.#pageChunks);
    return this.#chunksOf(file).sort((a, b) => offsetOf(b) - offsetOf(a));
  }

  /** The offset at which the last chunk in the file ends; 0 if it has none. */
  endOf(file: number): number {
    return this.#chunksOf(file).reduce((end, number) => {
      const { offset, length } = this.addressAt(number);
      return Math.max(end, offset + length);
    }, 0);
  }

  checkInvariants(): void {
    let previous: Uint8Array | undefined;
    for (const page of this.#pages) {
      let removed = 0;
      for (let at = 0; at < page.count; at++) {
        const key = page.keyAt(at);
        assert(
          previous === undefined || compareBytes(previous, key) < 0,
          'directory: keys must ascend',
        );
        previous = key;
        if (page.isRemoved(at)) removed++;
        else
          assert(
            page.files.has(page.fileAt(at)),
            'directory: a page must list the files of its chunks',
          );
      }
      assert(removed === page.removed, "directory: a page's removed count must match its chunks");
      assert(page.live >= Math.max(1, removed), 'directory: at least half of a page must be live');
    }
  }

  *#addresses({ from, to }: ChunkSpan): Generator<ChunkAddress, void, undefined> {
    const first = from === undefined ? 0 : Math.max(0, this.floor(from));
    const end = to === undefined ? this.size : this.floor(to) + 1;
    for (let number = this.next(first - 1); number < end; number = this.next(number))
      yield this.addressAt(number);
  }

  #writablePage(index: number): DirectoryPage {
    const page = this.#pages[index] as DirectoryPage;
    return page.isShared ? (this.#pages[index] = page.copy()) : page;
  }

  #indexOf(number: number): number {
    return Math.floor(number / this.#pageChunks);
  }

  #pageOf(number: number): DirectoryPage {
    return this.#pages[this.#indexOf(number)] as DirectoryPage;
  }

  #isChunk(number: number): boolean {
    const page = this.#pageOf(number);
    const at = number % this.#pageChunks;
    return at < page.count && !page.isRemoved(at);
  }

  #entryBefore(number: number): number {
    if (number === 0 || number % this.#pageChunks > 0) return number - 1;
    return number - this.#pageChunks + this.#pageOf(number - 1).count - 1;
  }

  /** Like {@link floor}, but includes the entries of removed chunks. */
  #lastUpTo(key: Uint8Array): number {
    const pages = this.#pages;
    const last = pages.at(-1);
    const prefix = prefixOf(key);
    // Fast path: loading at startup and nearly all commits only append.
    if (last === undefined || last.compare(last.count - 1, key, prefix) <= 0) return this.size - 1;
    let low = 0;
    for (let high = pages.length; high - low > 1;) {
      const middle = (low + high) >>> 1;
      if ((pages[middle] as DirectoryPage).compare(0, key, prefix) <= 0) low = middle;
      else high = middle;
    }
    return low * this.#pageChunks + (pages[low] as DirectoryPage).lastUpTo(key, prefix);
  }

  #chunksOf(file: number): number[] {
    const numbers: number[] = [];
    for (const [index, page] of this.#pages.entries()) {
      if (!page.files.has(file)) continue;
      const before = numbers.length;
      for (let at = 0; at < page.count; at++) {
        if (page.fileAt(at) === file) numbers.push(index * this.#pageChunks + at);
      }
      if (numbers.length === before) page.files.delete(file);
    }
    return numbers;
  }

  #insertAfter(number: number, key: Uint8Array, address: ChunkAddress): void {
    const isAppended = number === this.size - 1;
    if (!isAppended) this.#replaced++;
    const index = Math.max(0, this.#indexOf(number));
    const page = this.#pages[index];
    if (page !== undefined && page.count < this.#pageChunks) {
      this.#writablePage(index).insert(number + 1 - index * this.#pageChunks, key, address);
    } else if (isAppended) {
      const added = new DirectoryPage(this.#pageChunks);
      added.insert(0, key, address);
      this.#pages.push(added);
    } else {
      this.#repack(index, index + 1, this.#pageChunks / 2);
      this.set(key, address);
    }
  }

  /** Drops a page's removed entries, and merges it with small neighbours to keep pages few. */
  #dropRemoved(index: number): void {
    const isSmall = (page: DirectoryPage | undefined): boolean =>
      page !== undefined && page.live <= this.#pageChunks / 4;
    const start = isSmall(this.#pages[index - 1]) ? index - 1 : index;
    const end = isSmall(this.#pages[index + 1]) ? index + 2 : index + 1;
    this.#repack(start, end, this.#pageChunks);
  }

  /** Repacks the pages [start, end) at up to `fill` entries each, without the removed chunks. */
  #repack(start: number, end: number, fill: number): void {
    const packed: DirectoryPage[] = [];
    for (const page of this.#pages.slice(start, end)) {
      for (let at = 0; at < page.count; at++) {
        if (page.isRemoved(at)) continue;
        if ((packed.at(-1)?.count ?? fill) === fill)
          packed.push(new DirectoryPage(this.#pageChunks));
        const target = packed.at(-1) as DirectoryPage;
        target.insert(target.count, page.keyAt(at), page.addressAt(at));
      }
    }
    this.#pages.splice(start, end - start, ...packed);
  }
}
