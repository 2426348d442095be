/** The compares of a read-only txn. */

import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { type Compare, KeyValue } from '../../pb/index.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { RangeSources } from '../range/range-scan.ts';
import type { ScanPart } from '../range/scan.ts';
import type { Miss, RowSource } from '../stored-values.ts';
import { holdsForRow, holdsInIndex, readsRow } from './compare-evaluator.ts';
import { HOT_MISSES_MAX } from './get-scan.ts';

/** `compare` is the position of the compare that needs the row. */
type ComparedMiss = Miss & { readonly compare: number };

/** Evaluates compares at one revision, each as soon as its row is at hand, up to the slice in which one fails. */
export class CompareScan implements ScanPart {
  /** The position of the first compare that does not hold. */
  failed: number = Infinity;
  misses: ComparedMiss[] = [];
  sliceBytes = 0;
  readonly bytes = 0;
  readonly bytesHeld = 0;
  readonly #sources: RangeSources;
  #settled = 0;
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
    return !this.#hasMore && this.misses.length === 0;
  }

  get #hasMore(): boolean {
    return this.#next < this.#compares.length && this.failed === Infinity;
  }

  collect(rows: RowSource, bytesMax: number): void {
    const { index, sliceKeysMax } = this.#sources;
    this.sliceBytes = 0;
    for (let keysLeft = sliceKeysMax; keysLeft > 0 && this.#hasMore; ) {
      const compare = this.#compares[this.#next] as Compare;
      for (const slot of this.#nextSlots(compare, keysLeft)) {
        if (this.sliceBytes >= bytesMax) {
          this.#from = index.key(slot);
          return;
        }
        this.#visit(compare, slot, rows);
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
    const { index, revisions } = this.#sources;
    const range = keyOrSpan(this.#from ?? key, rangeEnd);
    this.#from = undefined;
    if (range.kind === 'key') {
      const slot = index.find(key);
      return slot === NO_SLOT ? [] : [slot];
    }
    if (this.#revision === revisions.current && revisions.isIndexAhead !== true) {
      // Unlike a walk, this skips any number of tombstones at once.
      const live = index.liveSlots(range.span, keysMax);
      if (live.length === keysMax) this.#from = keySuccessor(index.key(live.at(-1) as Slot));
      return live;
    }
    const slots: Slot[] = [];
    this.#from = index.walk(range.span, keysMax, (slot) => void slots.push(slot));
    return slots;
  }

  #visit(compare: Compare, slot: Slot, rows: RowSource): void {
    const { index, values } = this.#sources;
    const at = index.at(slot, this.#revision);
    if (at === undefined) return;
    this.#hasKeys = true;
    if (!readsRow(compare) && index.modMain(slot) <= this.#revision)
      return this.#note(this.#next, holdsInIndex(compare, index, slot));
    const row = values.inMemory(slot, at, rows);
    this.sliceBytes += row?.length ?? values.bytesOnDisk(slot, at);
    if (row !== undefined) this.#evaluate(this.#next, row);
    else this.misses.push({ slot, main: at.main, sub: at.sub, compare: this.#next });
  }

  settle(at: number, row: Uint8Array): void {
    const miss = this.misses[at] as ComparedMiss;
    this.#sources.values.keep(miss, row, at < HOT_MISSES_MAX);
    this.#evaluate(miss.compare, row);
    if (++this.#settled === this.misses.length) [this.misses, this.#settled] = [[], 0];
  }

  offerRows(): void {}

  #evaluate(at: number, row: Uint8Array): void {
    this.#note(at, holdsForRow(this.#compares[at] as Compare, KeyValue.decode(row)));
  }

  #note(at: number, holds: boolean): void {
    if (!holds) this.failed = Math.min(this.failed, at);
  }
}
