/**
 * The directory of chunks in memory: the place of each, by the key of its first row. It has them in
 * typed arrays, with about forty bytes for each chunk, in the order of the keys; their places in
 * the arrays are their numbers. A chunk that is gone keeps its place, until there are so many that
 * all of them are dropped.
 */
import { assert } from '../../../base/assert.ts';
import { compareBytes } from '../../../base/bytes.ts';
import type { ChunkAddress } from './chunk-address.ts';

const CHUNKS_INITIAL = 64;
const KEY_BYTES_INITIAL = 32 * CHUNKS_INITIAL;
/** Chunks that are gone are dropped when they are more than this, and more than the others. */
const GONE_MAX = 1024;

/** The address of a chunk that is gone. */
const GONE: ChunkAddress = { file: 0, offset: 0, length: 0, crc: 0 };

/** The directory's columns: for each chunk a number of 32 bits in an array of its own. */
const COLUMNS = ['keyAt', 'keyBytes', 'file', 'offset', 'bytes', 'crc'] as const;
type Column = (typeof COLUMNS)[number];
type Columns = Record<Column, Uint32Array<ArrayBuffer>>;

/** The keys in [from, to). One that is left out means the first key, or the last. */
export interface ChunkSpan {
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
}

/** A chunk that is on disk, and the key of its first row. */
export interface PlacedChunk {
  readonly key: Uint8Array;
  readonly address: ChunkAddress;
}

/** How the directory was at some moment. */
export interface DirectoryMark {
  /** How many changes there were that did not just add a chunk behind all others. */
  readonly replaced: number;
  readonly size: number;
}

export class ChunkDirectory {
  #columns: Columns = newColumns(CHUNKS_INITIAL);
  /** The keys of all chunks, one behind the other as they came; filled up to `#keysFill`. */
  #keys = new Uint8Array(KEY_BYTES_INITIAL);
  #keysFill = 0;
  /** How many chunks have a number, with those that are gone. */
  #count = 0;
  #gone = 0;
  #replaced = 0;

  /** Marks this moment, so that {@link hasOnlyGrown} can compare a later one with it. */
  get mark(): DirectoryMark {
    return { replaced: this.#replaced, size: this.#count };
  }

  /** Whether chunks were only added since the mark, and only behind all others. */
  hasOnlyGrown({ replaced }: DirectoryMark): boolean {
    return replaced === this.#replaced;
  }

  /** The numbers of chunks are below this. */
  get size(): number {
    return this.#count;
  }

  /**
   * The number of the last chunk whose key is not above `key`: a row with that key is in it or
   * nowhere. -1 for none.
   */
  floor(key: Uint8Array): number {
    let number = this.#lastUpTo(key);
    while (number >= 0 && this.#isGone(number)) number--;
    return number;
  }

  /** The number of the chunk behind `number`, `size` if there is none; -1 gives the first one. */
  next(number: number): number {
    let next = number + 1;
    while (next < this.#count && this.#isGone(next)) next++;
    return next;
  }

  /** The key of a chunk, as a view that is good until the next change. */
  keyAt(number: number): Uint8Array {
    const at = this.#columns.keyAt[number] as number;
    return this.#keys.subarray(at, at + (this.#columns.keyBytes[number] as number));
  }

  addressAt(number: number): ChunkAddress {
    const { file, offset, bytes, crc } = this.#columns;
    return {
      file: file[number] as number,
      offset: offset[number] as number,
      length: bytes[number] as number,
      crc: crc[number] as number,
    };
  }

  /**
   * Sets the place of the chunk that begins with `key`; undefined when it is gone. Returns its
   * former place, if it had one.
   */
  set(key: Uint8Array, address: ChunkAddress | undefined): ChunkAddress | undefined {
    const number = this.#lastUpTo(key);
    if (number < 0 || this.#compare(number, key) !== 0) {
      if (address !== undefined) this.#insert(number + 1, key, address);
      return undefined;
    }
    this.#replaced++;
    const former = this.#isGone(number) ? undefined : this.addressAt(number);
    if (former === undefined) this.#gone--;
    if (address === undefined) this.#gone++;
    this.#place(number, address ?? GONE);
    if (this.#gone > GONE_MAX && 2 * this.#gone > this.#count) this.#dropGone();
    return former;
  }

  /** Adds chunks, by ascending keys, in one pass: {@link set} would shift the columns for each. */
  insertAll(chunks: readonly PlacedChunk[]): void {
    const added = chunks.filter(({ key, address }) => {
      const number = this.#lastUpTo(key);
      const isKnown = number >= 0 && compareBytes(this.keyAt(number), key) === 0;
      if (isKnown) assert(this.set(key, address) === undefined, 'a new chunk replaces none');
      return !isKnown;
    });
    if (added.length === 0) return;
    const starts = added.map(({ key }) => this.#lastUpTo(key) + 1);
    while (this.#count + added.length > this.#columns.bytes.length) this.#growColumns();
    const columns = Object.values(this.#columns);
    for (let at = added.length - 1; at >= 0; at--) {
      const start = starts[at] as number;
      const end = starts[at + 1] ?? this.#count;
      for (const column of columns) column.copyWithin(start + at + 1, start, end);
      const { key, address } = added[at] as PlacedChunk;
      this.#fill(start + at, key, address);
    }
    this.#count += added.length;
    this.#replaced++;
  }

  /** The files that have chunks with keys of the span. */
  filesIn({ from, to }: ChunkSpan): Set<number> {
    const first = from === undefined ? 0 : Math.max(0, this.floor(from));
    const end = to === undefined ? this.#count : this.floor(to) + 1;
    const files = new Set(this.#columns.file.subarray(first, end));
    files.delete(GONE.file);
    return files;
  }

  /** The numbers of all chunks in the file, by descending offset. */
  lastChunksOf(file: number): number[] {
    const { offset } = this.#columns;
    return this.#chunksOf(file).sort((a, b) => (offset[b] as number) - (offset[a] as number));
  }

  /** The offset at which the last chunk in the file ends; 0 if it has none. */
  endOf(file: number): number {
    const { offset, bytes } = this.#columns;
    return this.#chunksOf(file).reduce(
      (end, number) => Math.max(end, (offset[number] as number) + (bytes[number] as number)),
      0,
    );
  }

  checkInvariants(): void {
    let gone = 0;
    for (let number = 0; number < this.#count; number++) {
      const isAbove = number === 0 || compareBytes(this.keyAt(number - 1), this.keyAt(number)) < 0;
      assert(isAbove, 'directory: chunks ascend');
      if (this.#isGone(number)) gone++;
    }
    assert(gone === this.#gone, 'directory: chunks that are gone are counted');
  }

  /** As {@link floor}, but chunks that are gone count too. */
  #lastUpTo(key: Uint8Array): number {
    let low = 0;
    let high = this.#count;
    // A start and nearly all commits append.
    if (high > 0 && this.#compare(high - 1, key) <= 0) return high - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** The order of a chunk's key to `key`. Makes no view: each read of a row needs about twenty. */
  #compare(number: number, key: Uint8Array): number {
    const keys = this.#keys;
    const start = this.#columns.keyAt[number] as number;
    const length = this.#columns.keyBytes[number] as number;
    for (let at = 0, end = Math.min(length, key.length); at < end; at++) {
      const difference = (keys[start + at] as number) - (key[at] as number);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  #chunksOf(file: number): number[] {
    const files = this.#columns.file.subarray(0, this.#count);
    const numbers: number[] = [];
    for (let at = files.indexOf(file); at >= 0; at = files.indexOf(file, at + 1)) numbers.push(at);
    return numbers;
  }

  #isGone(number: number): boolean {
    return this.#columns.bytes[number] === 0;
  }

  #insert(number: number, key: Uint8Array, address: ChunkAddress): void {
    if (this.#count === this.#columns.bytes.length) this.#growColumns();
    if (number < this.#count) {
      this.#replaced++;
      for (const column of Object.values(this.#columns)) {
        column.copyWithin(number + 1, number, this.#count);
      }
    }
    this.#count++;
    this.#fill(number, key, address);
  }

  #fill(number: number, key: Uint8Array, address: ChunkAddress): void {
    while (this.#keysFill + key.length > this.#keys.length) this.#growKeys();
    this.#keys.set(key, this.#keysFill);
    this.#columns.keyAt[number] = this.#keysFill;
    this.#columns.keyBytes[number] = key.length;
    this.#keysFill += key.length;
    this.#place(number, address);
  }

  #place(number: number, { file, offset, length, crc }: ChunkAddress): void {
    this.#columns.file[number] = file;
    this.#columns.offset[number] = offset;
    this.#columns.bytes[number] = length;
    this.#columns.crc[number] = crc;
  }

  #growColumns(): void {
    const larger = newColumns(2 * this.#columns.bytes.length);
    for (const name of COLUMNS) larger[name].set(this.#columns[name]);
    this.#columns = larger;
  }

  #growKeys(): void {
    const larger = new Uint8Array(2 * this.#keys.length);
    larger.set(this.#keys.subarray(0, this.#keysFill));
    this.#keys = larger;
  }

  /** Rebuilds the arrays from the chunks that are there: these get new numbers. */
  #dropGone(): void {
    const former = new ChunkDirectory();
    former.#columns = this.#columns;
    former.#keys = this.#keys;
    former.#count = this.#count;
    this.#columns = newColumns(Math.max(CHUNKS_INITIAL, this.#count - this.#gone));
    this.#keys = new Uint8Array(KEY_BYTES_INITIAL);
    this.#keysFill = 0;
    this.#count = 0;
    this.#gone = 0;
    for (let number = former.next(-1); number < former.size; number = former.next(number)) {
      this.#insert(this.#count, former.keyAt(number), former.addressAt(number));
    }
  }
}

function newColumns(count: number): Columns {
  const column = (): Uint32Array<ArrayBuffer> => new Uint32Array(count);
  return {
    keyAt: column(),
    keyBytes: column(),
    file: column(),
    offset: column(),
    bytes: column(),
    crc: column(),
  };
}
