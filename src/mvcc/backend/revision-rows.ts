/**
 * An in-memory sequence of rows of bucket `key`, ascending by (main, sub). Columns are typed arrays
 * and values are stored in slabs, so no object is allocated for a row until it is read.
 *
 * It is append-only, and neither columns nor slabs are reused. The first `length` rows are
 * therefore an immutable snapshot, and views of values stay valid.
 */
import { assert, defined } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { isLasting, owned } from '../../base/owned-bytes.ts';
import type { HistoryRow } from '../ports.ts';

const ROWS_INITIAL = 16;
/** Columns double up to a page. Further rows get new pages, since copying would block too long. */
const PAGE_SHIFT = 16;
export const PAGE_ROWS: number = 2 ** PAGE_SHIFT;
const ROW_MASK = PAGE_ROWS - 1;
const SLAB_BYTES_INITIAL = 1024;
/** Slabs double up to this size; a value that is longer gets a slab of its own length. */
const SLAB_BYTES_MAX = 1024 * 1024;
/** Bytes of the six columns for one row. */
const ROW_BYTES = 8 + 4 + 1 + 4 + 4 + 4;
/** Approximate object overhead of one instance, excluding columns and slabs. */
const OVERHEAD_BYTES = 1024;

class Columns {
  readonly mains: Float64Array;
  readonly subs: Uint32Array;
  readonly tombstones: Uint8Array;
  /** Where a row's value is: slab, offset in it, length. */
  readonly slabs: Uint32Array;
  readonly offsets: Uint32Array;
  readonly sizes: Uint32Array;

  /** The first rows are copies of those in `smaller`. */
  constructor(rows: number, smaller?: Columns) {
    this.mains = new Float64Array(rows);
    this.subs = new Uint32Array(rows);
    this.tombstones = new Uint8Array(rows);
    this.slabs = new Uint32Array(rows);
    this.offsets = new Uint32Array(rows);
    this.sizes = new Uint32Array(rows);
    if (smaller === undefined) return;
    for (const name of ['mains', 'subs', 'tombstones', 'slabs', 'offsets', 'sizes'] as const) {
      this[name].set(smaller[name]);
    }
  }
}

export class RevisionRows {
  #length = 0;
  #capacity = ROWS_INITIAL;
  readonly #pages = [new Columns(ROWS_INITIAL)];

  readonly #slabs: Uint8Array[] = [];
  #slabBytes = 0;
  /** Bytes used in the last slab. */
  #slabUsed = 0;

  get length(): number {
    return this.#length;
  }

  /** Bytes held, capacity included. */
  get bytesUsed(): number {
    return OVERHEAD_BYTES + this.#capacity * ROW_BYTES + this.#slabBytes;
  }

  /** Main revision of the row at `index`, in [0, length). */
  mainAt(index: number): Revision {
    assert(index >= 0 && index < this.#length, 'the row index must be in range');
    return this.#pageOf(index).mains[index & ROW_MASK] as number;
  }

  /** Appends a row, in ascending order. Copies `kv` unless it `isLasting`. */
  append(row: HistoryRow): void {
    const index = this.#length;
    assert(index === 0 || this.#compare(index - 1, row.main, row.sub) < 0, 'rows must ascend');
    if (index === this.#capacity) this.#growColumns();
    if (isLasting(row.kv) || row.kv.length > SLAB_BYTES_MAX) this.#addSlab(owned(row.kv));
    else this.#slabFor(row.kv.length).set(row.kv, this.#slabUsed);
    const page = this.#pageOf(index);
    const at = index & ROW_MASK;
    page.mains[at] = row.main;
    page.subs[at] = row.sub;
    page.tombstones[at] = row.tombstone ? 1 : 0;
    page.slabs[at] = this.#slabs.length - 1;
    page.offsets[at] = this.#slabUsed;
    page.sizes[at] = row.kv.length;
    this.#slabUsed += row.kv.length;
    this.#length = index + 1;
  }

  /** Index of the first row at or after (main, sub); `length` when there is none. */
  lowerBound(main: Revision, sub: number): number {
    let low = 0;
    let high = this.#length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, main, sub) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The row (main, sub), if it is here. */
  find(main: Revision, sub: number): HistoryRow | undefined {
    const index = this.lowerBound(main, sub);
    const isHere = index < this.#length && this.#compare(index, main, sub) === 0;
    return isHere ? this.rowAt(index) : undefined;
  }

  /** The row at `index`; `kv` is a view of memory that never changes (but keeps a slab alive). */
  rowAt(index: number): HistoryRow {
    const main = this.mainAt(index);
    const page = this.#pageOf(index);
    const at = index & ROW_MASK;
    const slab = defined(this.#slabs[page.slabs[at] as number], "a row's slab must exist");
    const start = page.offsets[at] as number;
    return {
      main,
      sub: page.subs[at] as number,
      tombstone: page.tombstones[at] === 1,
      kv: slab.subarray(start, start + (page.sizes[at] as number)),
    };
  }

  #pageOf(index: number): Columns {
    return this.#pages[index >>> PAGE_SHIFT] as Columns;
  }

  #compare(index: number, main: Revision, sub: number): number {
    const { mains, subs } = this.#pageOf(index);
    const at = index & ROW_MASK;
    return (mains[at] as number) - main || (subs[at] as number) - sub;
  }

  #slabFor(bytes: number): Uint8Array {
    const last = this.#slabs.at(-1);
    if (last !== undefined && this.#slabUsed + bytes <= last.length) return last;
    const doubled = last === undefined ? SLAB_BYTES_INITIAL : last.length * 2;
    return this.#addSlab(new Uint8Array(Math.max(Math.min(doubled, SLAB_BYTES_MAX), bytes)));
  }

  #addSlab(slab: Uint8Array): Uint8Array {
    this.#slabs.push(slab);
    this.#slabBytes += slab.length;
    this.#slabUsed = 0;
    return slab;
  }

  #growColumns(): void {
    if (this.#capacity < PAGE_ROWS) {
      this.#capacity *= 2;
      this.#pages[0] = new Columns(this.#capacity, this.#pages[0]);
    } else {
      this.#capacity += PAGE_ROWS;
      this.#pages.push(new Columns(PAGE_ROWS));
    }
  }

  checkInvariants(): void {
    let slabBytes = 0;
    for (const slab of this.#slabs) slabBytes += slab.length;
    assert(slabBytes === this.#slabBytes, 'slabBytes must match the slabs');
    for (let index = 0; index < this.#length; index++) {
      const { main, sub } = this.rowAt(index);
      assert(index === 0 || this.#compare(index - 1, main, sub) < 0, 'rows must ascend');
    }
  }
}
