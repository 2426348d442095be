/**
 * The latest rows of recently read keys, in shared memory that other threads read while the store
 * writes it. The size is bounded: rows are stored in a ring buffer, and a hash table has their
 * offsets.
 *
 * A seqlock guards it: the counter is odd from the first change of a revision to its commit. A
 * reader keeps its copy only if the counter was even and has not changed. What it reads meanwhile
 * may be torn, so each length is checked and each loop bounded.
 */
import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import type { Clock } from '../base/ports/clock.ts';
import { hashOf } from './index/slot-table.ts';

/** Maximum combined size of a key and its row. */
export const SHARED_ROW_BYTES_MAX = 16_384;
/**
 * A page of the ring is resident once it has been written, and even a trickle would in time write them
 * all. So the ring wraps early, until misses are frequent enough to burden the main thread.
 */
const FIRST_LAP_BYTES = 4 * 1024 * 1024;
const GROWTH_MISSES_PER_SECOND = 200;
const RING_BYTES_PER_BUCKET = 512;
/** Cells per bucket: a hash and an offset for each of four rows. */
const BUCKET_CELLS = 8;
/** Each record starts with two 32-bit words: the lengths of the key and of the row. */
const HEAD_BYTES = 8;
const ATTEMPTS = 3;

/** Header cells after the seqlock. Offsets start at 8, and keep growing when the ring wraps. */
const Cell = { REVISION: 1, OLDEST_OFFSET: 2 } as const;

export interface SharedRowsMemory {
  readonly header: SharedArrayBuffer;
  readonly buckets: SharedArrayBuffer;
  readonly ring: SharedArrayBuffer;
}

class SharedRows {
  readonly memory: SharedRowsMemory;
  protected readonly version: Int32Array;
  protected readonly header: Float64Array;
  protected readonly buckets: Float64Array;
  protected readonly bytes: Uint8Array;
  protected readonly words: Int32Array;
  readonly #mask: number;

  constructor(memory: SharedRowsMemory) {
    this.memory = memory;
    this.version = new Int32Array(memory.header, 0, 1);
    this.header = new Float64Array(memory.header);
    this.buckets = new Float64Array(memory.buckets);
    this.bytes = new Uint8Array(memory.ring);
    this.words = new Int32Array(memory.ring);
    this.#mask = this.buckets.length / BUCKET_CELLS - 1;
  }

  /** The one cell with this hash or, if there is none, the cell of the bucket's oldest row. */
  protected cellFor(hash: number): number {
    const { buckets } = this;
    const first = (hash & this.#mask) * BUCKET_CELLS;
    let oldest = first;
    for (let cell = first; cell < first + BUCKET_CELLS; cell += 2) {
      if (buckets[cell] === hash) return cell;
      if ((buckets[cell + 1] as number) < (buckets[oldest + 1] as number)) oldest = cell;
    }
    return oldest;
  }

  /** Whether the cell has this hash, and its row is still in the ring. */
  protected holds(cell: number, hash: number): boolean {
    const { buckets, header } = this;
    return (
      buckets[cell] === hash &&
      (buckets[cell + 1] as number) >= (header[Cell.OLDEST_OFFSET] as number)
    );
  }
}

/** The writer, which the store uses on the main thread. */
export class SharedRowsWriter extends SharedRows {
  #nextOffset = HEAD_BYTES;
  #isChanging = false;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** The part of the ring that is in use. */
  #lapBytes: number;
  /** Calls of {@link set} since the end of that part was last reached. */
  #misses = 0;
  #missesSinceMs: number;

  /** `ringBytes` is a power of two. */
  constructor(ringBytes: number, clock: Pick<Clock, 'monotonicMs'>) {
    super({
      header: new SharedArrayBuffer(64),
      buckets: new SharedArrayBuffer((ringBytes / RING_BYTES_PER_BUCKET) * BUCKET_CELLS * 8),
      ring: new SharedArrayBuffer(ringBytes),
    });
    assert(Number.isInteger(Math.log2(ringBytes)), 'shared rows: ringBytes must be a power of two');
    this.#clock = clock;
    this.#lapBytes = Math.min(ringBytes, FIRST_LAP_BYTES);
    this.#missesSinceMs = clock.monotonicMs();
  }

  /** Invalidates all rows, because another store takes over. */
  reset(revision: Revision): void {
    this.#begin();
    this.header[Cell.OLDEST_OFFSET] = this.#nextOffset;
    this.commit(revision);
  }

  /**
   * Stores a key's encoded KeyValue, empty if it does not exist. Readers miss until {@link commit}.
   */
  set(key: Uint8Array, row: Uint8Array): void {
    this.#begin();
    const hash = hashOf(key);
    this.#misses++;
    this.#store(this.cellFor(hash), hash, key, row);
  }

  /**
   * Like {@link set}, but only if the key is present, so that unread keys cost no copy or eviction.
   */
  update(key: Uint8Array, row: Uint8Array): void {
    this.#begin();
    const hash = hashOf(key);
    const cell = this.cellFor(hash);
    if (this.holds(cell, hash)) this.#store(cell, hash, key, row);
  }

  #store(cell: number, hash: number, key: Uint8Array, row: Uint8Array): void {
    const fits = key.length + row.length <= Math.min(SHARED_ROW_BYTES_MAX, this.bytes.length / 4);
    this.buckets[cell] = hash;
    this.buckets[cell + 1] = fits ? this.#append(key, row) : 0;
  }

  commit(revision: Revision): void {
    assert(this.#isChanging, 'shared rows: a change must have begun before its commit');
    this.header[Cell.REVISION] = revision;
    this.#isChanging = false;
    Atomics.add(this.version, 0, 1);
  }

  #begin(): void {
    if (this.#isChanging) return;
    this.#isChanging = true;
    Atomics.add(this.version, 0, 1);
    // On ARM a plain store may be reordered before an earlier atomic store, but not before an
    // atomic load that follows that store.
    Atomics.load(this.version, 0);
  }

  #append(key: Uint8Array, row: Uint8Array): number {
    const { bytes, words, header } = this;
    const size = HEAD_BYTES + alignedLength(key) + alignedLength(row);
    const used = this.#nextOffset & (bytes.length - 1);
    if (used + size > this.#lapBytes) this.#growIfBusy();
    const offset = this.#nextOffset + (used + size > this.#lapBytes ? bytes.length - used : 0);
    const at = offset & (bytes.length - 1);
    words[at >> 2] = key.length;
    words[(at >> 2) + 1] = row.length;
    bytes.set(key, at + HEAD_BYTES);
    bytes.set(row, at + HEAD_BYTES + alignedLength(key));
    this.#nextOffset = offset + size;
    const oldest = header[Cell.OLDEST_OFFSET] as number;
    header[Cell.OLDEST_OFFSET] = Math.max(oldest, this.#nextOffset - bytes.length);
    return offset;
  }

  #growIfBusy(): void {
    const nowMs = this.#clock.monotonicMs();
    if (1000 * this.#misses > GROWTH_MISSES_PER_SECOND * (nowMs - this.#missesSinceMs))
      this.#lapBytes = Math.min(2 * this.#lapBytes, this.bytes.length);
    this.#misses = 0;
    this.#missesSinceMs = nowMs;
  }
}

/** The reader for one other thread. */
export class SharedRowsReader extends SharedRows {
  /** The store's revision at the last {@link read} that returned a row. */
  revision: Revision = 0;
  readonly #copy = new Uint8Array(SHARED_ROW_BYTES_MAX);
  readonly #fence = new Int32Array(new SharedArrayBuffer(4));

  /** Whether {@link read} is likely to find the key. */
  mayHave(key: Uint8Array): boolean {
    return this.#offsetOf(hashOf(key)) >= 0;
  }

  /**
   * The key's encoded KeyValue, empty if it does not exist; valid until the next read. Undefined if
   * the caller must fall back to the store: the key is absent, or writes interfered with every
   * attempt.
   */
  read(key: Uint8Array): Uint8Array | undefined {
    const hash = hashOf(key);
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const version = Atomics.load(this.version, 0);
      const row = this.#copied(key, this.#offsetOf(hash));
      this.revision = this.header[Cell.REVISION] as number;
      // On ARM a plain load may be reordered after a later atomic load, but not after an atomic
      // store that precedes that load.
      Atomics.store(this.#fence, 0, 0);
      if ((version & 1) === 0 && Atomics.load(this.version, 0) === version) return row;
    }
    return undefined;
  }

  #offsetOf(hash: number): number {
    const cell = this.cellFor(hash);
    const offset = this.buckets[cell + 1] as number;
    return this.holds(cell, hash) ? offset & (this.bytes.length - 1) : -1;
  }

  #copied(key: Uint8Array, at: number): Uint8Array | undefined {
    const { bytes, words } = this;
    if (at < 0 || words[at >> 2] !== key.length) return undefined;
    const keyAt = at + HEAD_BYTES;
    for (let i = key.length - 1; i >= 0; i--) if (bytes[keyAt + i] !== key[i]) return undefined;
    const length = words[(at >> 2) + 1] ?? -1;
    if (length === 0) return EMPTY_BYTES;
    if (length < 0 || length > SHARED_ROW_BYTES_MAX) return undefined;
    const rowAt = keyAt + alignedLength(key);
    this.#copy.set(bytes.subarray(rowAt, rowAt + length));
    return this.#copy.subarray(0, length);
  }
}

/** Rows are 8-byte aligned: V8 copies shared memory by words only if both sides are aligned. */
function alignedLength({ length }: Uint8Array): number {
  return (length + 7) & ~7;
}
