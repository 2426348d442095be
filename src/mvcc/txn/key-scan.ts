/** The parts of a read-only txn that need less than a `RangeScan`: compares, and gets of short values. */

import { briefBytes } from '../../base/byte-arena.ts';
import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Compare, RangeResponse, ResponseHeader } from '../../pb/index.ts';
import { KeyValue } from '../../pb/index.ts';
import type { RevisionPair, Slot } from '../key-index.ts';
import { NO_SLOT } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { RangeSources } from '../range/range-scan.ts';
import { SHORT_RESPONSE_BYTES } from '../range/row-pages.ts';
import type { ScanPart } from '../range/scan.ts';
import type { Miss, RowSource } from '../stored-values.ts';
import { holdsForRow, holdsInIndex, readsRow } from './compare-evaluator.ts';

/** Of each batch. A txn that is repeated is soon cached, and others cause few evictions. */
const HOT_MISSES_MAX = 8;

/** Visits the rows of any keys, each as soon as its value is at hand. */
abstract class KeyScan<Item> implements ScanPart {
  misses: (Miss & { readonly item: Item })[] = [];
  sliceBytes = 0;
  bytes = 0;
  protected readonly sources: RangeSources;

  constructor(sources: RangeSources) {
    this.sources = sources;
  }

  abstract get isDone(): boolean;
  abstract collect(rows: RowSource, bytesMax: number): void;
  /** Unless it `isOwned`, `row` is valid only during the call. */
  protected abstract use(item: Item, row: Uint8Array, isOwned: boolean): void;

  get bytesHeld(): number {
    return this.bytes;
  }

  offerRows(): void {}

  settle(fetched: readonly Uint8Array[]): void {
    this.misses.forEach((miss, at) => {
      const row = fetched[at] as Uint8Array;
      this.sources.values.keep(miss, row, at < HOT_MISSES_MAX);
      this.use(miss.item, row, true);
    });
    this.misses = [];
  }

  protected take(item: Item, slot: Slot, at: RevisionPair, rows: RowSource): void {
    const { values } = this.sources;
    const row = values.inMemory(slot, at, rows);
    this.sliceBytes += row?.length ?? values.bytesOnDisk(slot, at);
    if (row === undefined) this.misses.push({ slot, main: at.main, sub: at.sub, item });
    else this.use(item, row, false);
  }
}

export class GetScan extends KeyScan<RangeResponse> {
  readonly #gets: (Miss & { readonly response: RangeResponse })[] = [];
  #next = 0;

  get isDone(): boolean {
    return this.#next === this.#gets.length && this.misses.length === 0;
  }

  /** Returns the response that the scan will complete; undefined for a value that may need a spool. */
  add(key: Uint8Array, header: ResponseHeader): RangeResponse | undefined {
    const { index, values } = this.sources;
    const slot = index.find(key);
    const at = slot === NO_SLOT ? undefined : index.at(slot, header.revision);
    const response = { header, kvs: [], more: false, count: Number(at !== undefined) };
    if (at === undefined) return response;
    if (values.bytesOnDisk(slot, at) > SHORT_RESPONSE_BYTES) return undefined;
    this.#gets.push({ slot, main: at.main, sub: at.sub, response });
    return response;
  }

  collect(rows: RowSource, bytesMax: number): void {
    for (this.sliceBytes = 0; this.sliceBytes < bytesMax; this.#next++) {
      const get = this.#gets[this.#next];
      if (get === undefined) return;
      this.take(get.response, get.slot, get, rows);
    }
  }

  protected use(response: RangeResponse, row: Uint8Array, isOwned: boolean): void {
    response.kvs = [isOwned ? row : briefBytes.copy(row)];
    this.bytes += row.length;
  }
}

/** Evaluates compares at one revision, up to the slice in which one fails. */
export class CompareScan extends KeyScan<number> {
  /** The position of the first compare that does not hold. */
  failed: number = Infinity;
  readonly #compares: readonly Compare[];
  readonly #revision: Revision;
  #next = 0;
  /** Where the range of the next compare continues, and whether it has had a key. */
  #from: Uint8Array | undefined;
  #hasKeys = false;

  constructor(sources: RangeSources, compares: readonly Compare[]) {
    super(sources);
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
    const { index, sliceKeysMax } = this.sources;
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
    const { index, revisions } = this.sources;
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
    const { index } = this.sources;
    const at = index.at(slot, this.#revision);
    if (at === undefined) return;
    this.#hasKeys = true;
    if (readsRow(compare) || index.modMain(slot) > this.#revision)
      this.take(this.#next, slot, at, rows);
    else this.#note(this.#next, holdsInIndex(compare, index, slot));
  }

  protected use(at: number, row: Uint8Array): void {
    this.#note(at, holdsForRow(this.#compares[at] as Compare, KeyValue.decode(row)));
  }

  #note(at: number, holds: boolean): void {
    if (!holds) this.failed = Math.min(this.failed, at);
  }
}
