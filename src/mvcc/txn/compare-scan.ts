/** The compares of a txn. */

import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { type Compare, KeyValue } from '../../pb/index.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { RangeSources } from '../range/range-query.ts';
import type { RowSlice } from '../range/row-slice.ts';
import type { ScanPart } from '../range/scan.ts';
import { holdsForRow, holdsInIndex, readsRow } from './compare.ts';

/** Evaluates compares at one revision, each as soon as its row is at hand, up to the slice in which one fails. */
export class CompareScan implements ScanPart {
  /** The position of the first compare that does not hold. */
  failed: number = Infinity;
  visitedKeys = 0;
  readonly bytes = 0;
  readonly bytesHeld = 0;
  readonly #sources: RangeSources;
  readonly #compares: readonly Compare[];
  readonly #revision: Revision;
  #next = 0;
  /** Where the range of the next compare continues, and whether it has had a key. */
  #from: Uint8Array | undefined;
  #hasKeys = false;

  constructor(sources: RangeSources, compares: readonly Compare[]) {
    this.#sources = sources;
    this.#compares = compares;
    this.#revision = sources.revisions.current;
  }

  get isDone(): boolean {
    return this.#next === this.#compares.length || this.failed < Infinity;
  }

  /** The compares up to the first that fails. Each counts as a range. */
  get evaluated(): number {
    return Math.min(this.failed + 1, this.#compares.length);
  }

  collect(slice: RowSlice): void {
    const { index, sliceKeysMax } = this.#sources;
    for (let keysLeft = sliceKeysMax; keysLeft > 0 && !this.isDone;) {
      const compare = this.#compares[this.#next] as Compare;
      for (const slot of this.#nextSlots(compare, keysLeft)) {
        if (slice.isFull) {
          this.#from = index.key(slot);
          return;
        }
        this.#visit(compare, slot, slice);
        this.visitedKeys++;
        if (compare.rangeEnd.length > 0) keysLeft--;
      }
      if (this.#from !== undefined) return;
      // An empty range counts as one missing key.
      if (!this.#hasKeys) this.#note(this.#next, holdsForRow(compare, undefined));
      this.#hasKeys = false;
      this.#next++;
    }
  }

  #nextSlots({ key, rangeEnd }: Compare, keysMax: number): Slot[] {
    const { index, lookup } = this.#sources;
    const range = keyOrSpan(this.#from ?? key, rangeEnd);
    this.#from = undefined;
    if (range.kind === 'key') {
      const slot = lookup.find(key);
      return slot === NO_SLOT ? [] : [slot];
    }
    const slots = lookup.slotsAt(range.span, this.#revision, keysMax, false);
    if (slots.length === keysMax) this.#from = keySuccessor(index.key(slots.at(-1) as Slot));
    return slots;
  }

  #visit(compare: Compare, slot: Slot, slice: RowSlice): void {
    const { index, values } = this.#sources;
    const [at, put] = [this.#next, values.putAt(slot, this.#revision)];
    if (put === undefined) return;
    this.#hasKeys = true;
    if (!readsRow(compare) && values.isNewest(put))
      this.#note(at, holdsInIndex(compare, index, slot));
    else slice.read(put, (row) => this.#note(at, holdsForRow(compare, KeyValue.decode(row))), true);
  }

  offerRows(): void {}

  #note(at: number, holds: boolean): void {
    if (!holds) this.failed = Math.min(this.failed, at);
  }
}
