/**
 * One page of the sorted list in `chunk-directory.ts`. An _entry_ maps the key of a chunk's first row
 * to the chunk's address in a row file; `at` is always an entry's position in the page.
 *
 * Entries are stored in typed arrays instead of objects, and take about 40 bytes each. The entry of
 * a removed chunk stays as a tombstone, so that a removal moves no other entry.
 */
import type { ChunkAddress } from './chunk-address.ts';

/**
 * The five 32-bit words of an entry. `KEY` locates the key in `#keys`: its offset in the upper 24
 * bits, and its length in the lower 8. The others are a `ChunkAddress`; a tombstone's `LENGTH` is 0.
 */
const [KEY, FILE, OFFSET, LENGTH, CRC] = [0, 1, 2, 3, 4];
const ENTRY_WORDS = 5;
/** The length of an encoded revision, which nearly every key is. */
const USUAL_KEY_BYTES = 17;

/**
 * A key's first eight bytes (its main revision) as a number, capped at 2^32 - 1. Keys with different
 * prefixes sort as their prefixes do, so most comparisons need not read the keys.
 */
export function prefixOf(key: Uint8Array): number {
  let prefix = 0;
  for (let at = 0; at < 8; at++) {
    if (prefix >= 2 ** 24) return 2 ** 32 - 1;
    prefix = 256 * prefix + (at < key.length ? (key[at] as number) : 0);
  }
  return prefix;
}

export class DirectoryPage {
  /** The number of entries, including tombstones. */
  count = 0;
  /** The number of tombstones. */
  removed = 0;
  /** Copy-on-write: a snapshot of the directory may read this page, so changes go to a {@link copy}. */
  isShared = false;
  /** A superset of the row files that hold this page's chunks. */
  readonly files: Set<number> = new Set();
  readonly #entries: Uint32Array;
  /** The {@link prefixOf} each key, in an array of their own, so that a search has few cache misses. */
  readonly #prefixes: Uint32Array;
  /** The bytes of all keys. Only appended to, so a view of a key stays valid. */
  #keys: Uint8Array;
  #keyBytesUsed = 0;

  constructor(capacity: number, keys: Uint8Array = new Uint8Array(capacity * USUAL_KEY_BYTES)) {
    this.#entries = new Uint32Array(capacity * ENTRY_WORDS);
    this.#prefixes = new Uint32Array(capacity);
    this.#keys = keys;
  }

  /** A writable copy of a shared page. It appends its keys to the same buffer, beyond those of the original. */
  copy(): DirectoryPage {
    const copy = new DirectoryPage(this.#prefixes.length, this.#keys);
    copy.#entries.set(this.#entries.subarray(0, this.count * ENTRY_WORDS));
    copy.#prefixes.set(this.#prefixes.subarray(0, this.count));
    copy.#keyBytesUsed = this.#keyBytesUsed;
    copy.count = this.count;
    copy.removed = this.removed;
    for (const file of this.files) copy.files.add(file);
    return copy;
  }

  get live(): number {
    return this.count - this.removed;
  }

  isRemoved(at: number): boolean {
    return this.#word(at, LENGTH) === 0;
  }

  fileAt(at: number): number {
    return this.#word(at, FILE);
  }

  offsetAt(at: number): number {
    return this.#word(at, OFFSET);
  }

  keyAt(at: number): Uint8Array {
    const word = this.#word(at, KEY);
    return this.#keys.subarray(word >>> 8, (word >>> 8) + (word & 0xff));
  }

  addressAt(at: number): ChunkAddress {
    return {
      file: this.#word(at, FILE),
      offset: this.#word(at, OFFSET),
      length: this.#word(at, LENGTH),
      crc: this.#word(at, CRC),
    };
  }

  /** Compares an entry's key with `key`, without allocating: a row lookup makes about 20 calls. */
  compare(at: number, key: Uint8Array, prefix: number = prefixOf(key)): number {
    const own = this.#prefixes[at] as number;
    if (own !== prefix) return own < prefix ? -1 : 1;
    const keys = this.#keys;
    const start = this.#word(at, KEY) >>> 8;
    const length = this.#word(at, KEY) & 0xff;
    for (let i = 0, end = Math.min(length, key.length); i < end; i++) {
      const difference = (keys[start + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** The last entry whose key is at most `key`, or -1. */
  lastUpTo(key: Uint8Array, prefix: number): number {
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.compare(middle, key, prefix) <= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** The page must not be full. */
  insert(at: number, key: Uint8Array, address: ChunkAddress): void {
    const entries = this.#entries;
    const entry = at * ENTRY_WORDS;
    if (at < this.count) {
      entries.copyWithin(entry + ENTRY_WORDS, entry, this.count * ENTRY_WORDS);
      this.#prefixes.copyWithin(at + 1, at, this.count);
    }
    this.#prefixes[at] = prefixOf(key);
    this.count++;
    if (this.#keyBytesUsed + key.length > this.#keys.length) this.#growKeys(key.length);
    this.#keys.set(key, this.#keyBytesUsed);
    entries[entry + KEY] = (this.#keyBytesUsed << 8) | key.length;
    this.#keyBytesUsed += key.length;
    this.#write(entry, address);
  }

  /** An undefined `address` marks the chunk as removed. */
  setAddress(at: number, address: ChunkAddress | undefined): void {
    this.removed += Number(address === undefined) - Number(this.isRemoved(at));
    if (address !== undefined) this.#write(at * ENTRY_WORDS, address);
    else this.#entries.fill(0, at * ENTRY_WORDS + FILE, (at + 1) * ENTRY_WORDS);
  }

  #word(at: number, word: number): number {
    return this.#entries[at * ENTRY_WORDS + word] as number;
  }

  #write(entry: number, { file, offset, length, crc }: ChunkAddress): void {
    const entries = this.#entries;
    entries[entry + FILE] = file;
    entries[entry + OFFSET] = offset;
    entries[entry + LENGTH] = length;
    entries[entry + CRC] = crc;
    this.files.add(file);
  }

  #growKeys(bytesMin: number): void {
    const larger = new Uint8Array(this.#keys.length + Math.max(bytesMin, this.#keys.length >>> 3));
    larger.set(this.#keys);
    this.#keys = larger;
  }
}
