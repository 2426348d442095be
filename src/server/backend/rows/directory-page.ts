/** A page of the chunk directory: consecutive entries in typed arrays, about 40 bytes each. */
import type { ChunkAddress } from './chunk-address.ts';

/** The 32-bit fields of an entry. A `LENGTH` of 0 marks a removed chunk. */
const [KEY_AT, KEY_LENGTH, FILE, OFFSET, LENGTH, CRC] = [0, 1, 2, 3, 4, 5];
const ENTRY_WORDS = 6;
/** The length of an encoded revision, which nearly every key is. */
const USUAL_KEY_BYTES = 17;

export class DirectoryPage {
  /** The number of entries, including those of removed chunks. */
  count = 0;
  removed = 0;
  /** A superset of the row files that hold this page's chunks. */
  readonly files: Set<number> = new Set();
  readonly #entries: Uint32Array;
  /** Only appended to, so a view of a key stays valid. */
  #keys: Uint8Array;
  #keysFill = 0;

  constructor(capacity: number) {
    this.#entries = new Uint32Array(capacity * ENTRY_WORDS);
    this.#keys = new Uint8Array(capacity * USUAL_KEY_BYTES);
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
    const start = this.#word(at, KEY_AT);
    return this.#keys.subarray(start, start + this.#word(at, KEY_LENGTH));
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
  compare(at: number, key: Uint8Array): number {
    const keys = this.#keys;
    const start = this.#word(at, KEY_AT);
    const length = this.#word(at, KEY_LENGTH);
    for (let i = 0, end = Math.min(length, key.length); i < end; i++) {
      const difference = (keys[start + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** The page must not be full. */
  insert(at: number, key: Uint8Array, address: ChunkAddress): void {
    const entries = this.#entries;
    const entry = at * ENTRY_WORDS;
    if (at < this.count) entries.copyWithin(entry + ENTRY_WORDS, entry, this.count * ENTRY_WORDS);
    this.count++;
    if (this.#keysFill + key.length > this.#keys.length) this.#growKeys(key.length);
    this.#keys.set(key, this.#keysFill);
    entries[entry + KEY_AT] = this.#keysFill;
    entries[entry + KEY_LENGTH] = key.length;
    this.#keysFill += key.length;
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
