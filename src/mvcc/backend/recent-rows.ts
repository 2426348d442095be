/**
 * The newest rows of bucket `key`, in one generation per backend batch. From oldest to newest: the
 * generations that are on disk and retained for unsynced watchers, the one being committed, and the
 * one being filled.
 */
import { assert, defined } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { HistoryRow } from '../ports.ts';
import { RevisionRows } from './revision-rows.ts';

/** Restricts a read to `rowsMax` rows, from sub-revision `fromSub` of its first revision on. */
export interface RowsPart {
  readonly fromSub: number;
  readonly rowsMax: number;
}

export class RecentRows {
  readonly #keptBytesMax: number;
  /** The generations that are on disk, in ascending order; none is empty. */
  readonly #kept: RevisionRows[] = [];
  #keptBytes = 0;
  /** Bytes that have become durable since a watcher last read history. */
  #unreadBytes = 0;
  #committing: RevisionRows | undefined;
  #filling = new RevisionRows();
  #from: Revision;
  /** Main revision of the newest row. */
  #last: Revision;

  /** `current`: revision of the store whose rows are all on disk. */
  constructor(current: Revision, keptBytesMax: number) {
    this.#keptBytesMax = keptBytesMax;
    this.#last = current;
    this.#from = current + 1;
  }

  /** All rows at or above this main revision are in memory. */
  get from(): Revision {
    return this.#from;
  }

  get bytesUsed(): number {
    return this.#keptBytes + (this.#committing?.bytesUsed ?? 0) + this.#filling.bytesUsed;
  }

  /** Appends a row, in ascending order. Copies its value unless it `isLasting`. */
  append(row: HistoryRow): void {
    // A main revision never spans generations, because an entry never spans batches.
    const lowest = this.#filling.length === 0 ? this.#last + 1 : this.#last;
    assert(row.main >= lowest, 'rows must ascend, and a main revision must not span two batches');
    this.#filling.append(row);
    this.#last = row.main;
  }

  find(main: Revision, sub: number): HistoryRow | undefined {
    if (main < this.#from) return undefined;
    if (startsAtOrBefore(this.#filling, main)) return this.#filling.find(main, sub);
    if (this.#committing !== undefined && startsAtOrBefore(this.#committing, main)) {
      return this.#committing.find(main, sub);
    }
    return this.#kept[this.#keptIndexOf(main)]?.find(main, sub);
  }

  /** Rows with main in [from, to], in order; from >= this.from. */
  between(
    from: Revision,
    to: Revision,
    { fromSub = 0, rowsMax = Infinity }: Partial<RowsPart> = {},
  ): HistoryRow[] {
    assert(from >= this.#from, 'the requested rows must be in memory');
    const span = { from, to, fromSub, rowsMax };
    const rows: HistoryRow[] = [];
    for (let generation = this.#keptIndexOf(from); generation < this.#kept.length; generation++) {
      collect(defined(this.#kept[generation], 'the index must name a kept generation'), span, rows);
    }
    if (this.#committing !== undefined) collect(this.#committing, span, rows);
    collect(this.#filling, span, rows);
    return rows;
  }

  /** Starts a new generation, because the current one is about to be committed. */
  cut(): void {
    assert(this.#committing === undefined, 'only one generation may be committed at a time');
    if (this.#filling.length === 0) return;
    this.#committing = this.#filling;
    this.#filling = new RevisionRows();
  }

  /** Called when a commit completes: the generation that was cut, if any, is on disk. */
  markDurable(): void {
    const durable = this.#committing;
    if (durable === undefined) return;
    this.#committing = undefined;
    this.#kept.push(durable);
    this.#keptBytes += durable.bytesUsed;
    this.#unreadBytes += durable.bytesUsed;
    // Retained rows outlive V8's young generation, so only a full collection can free them.
    const bytesMax = this.#unreadBytes > this.#keptBytesMax ? 0 : this.#keptBytesMax;
    while (this.#keptBytes > bytesMax) this.#dropOldest();
  }

  /** Called when a watcher reads history. Without such reads, durable rows are not retained. */
  noteHistoryRead(): void {
    this.#unreadBytes = 0;
  }

  #dropOldest(): void {
    const oldest = defined(
      this.#kept.shift(),
      'there must be a kept generation while keptBytes is positive',
    );
    this.#keptBytes -= oldest.bytesUsed;
    // A txn is one entry, so all rows of a main revision are in the same generation.
    this.#from = oldest.mainAt(oldest.length - 1) + 1;
  }

  /** Index of the last retained generation that starts at or before `main`; 0 if there is none. */
  #keptIndexOf(main: Revision): number {
    let low = 0;
    let high = this.#kept.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (
        startsAtOrBefore(defined(this.#kept[middle], 'the index must name a kept generation'), main)
      )
        low = middle;
      else high = middle - 1;
    }
    return low;
  }

  checkInvariants(): void {
    const generations = [
      ...this.#kept,
      ...(this.#committing ? [this.#committing] : []),
      this.#filling,
    ];
    let above = this.#from - 1;
    for (const generation of generations) {
      generation.checkInvariants();
      if (generation.length === 0) {
        assert(
          generation === this.#filling,
          'only the generation that is being filled may be empty',
        );
        continue;
      }
      assert(generation.mainAt(0) > above, 'generations must ascend, and share no main revision');
      above = generation.mainAt(generation.length - 1);
    }
    assert(above <= this.#last, 'no row may be newer than the last revision');
    let keptBytes = 0;
    for (const generation of this.#kept) keptBytes += generation.bytesUsed;
    assert(keptBytes === this.#keptBytes, 'keptBytes must match the kept generations');
    assert(keptBytes <= this.#keptBytesMax, 'keptBytes must not exceed keptBytesMax');
  }
}

/** Whether the rows of `main`, if any, are in this generation or a later one. */
function startsAtOrBefore(generation: RevisionRows, main: Revision): boolean {
  return generation.length > 0 && generation.mainAt(0) <= main;
}

/** Adds the rows of `generation` with main in [from, to] to `rows`. */
function collect(
  generation: RevisionRows,
  span: { from: Revision; to: Revision } & RowsPart,
  rows: HistoryRow[],
): void {
  for (
    let index = generation.lowerBound(span.from, span.fromSub);
    index < generation.length;
    index++
  ) {
    if (generation.mainAt(index) > span.to || rows.length >= span.rowsMax) return;
    rows.push(generation.rowAt(index));
  }
}
