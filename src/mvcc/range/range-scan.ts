/** Evaluates one range in synchronous slices: counts its keys, and reads the rows of its `Selection`. */
import { assert } from '../../base/assert.ts';
import type { Steps } from '../../base/steps.ts';
import { NO_SLOT } from '../key-index.ts';
import type { Put } from '../stored-values.ts';
import { keyOrSpan } from './key-or-span.ts';
import { encodeKeyRows } from './key-rows.ts';
import { hasRevisionFilter, keysToFetch } from './range-order.ts';
import type { RangeQuery, RangeSources } from './range-query.ts';
import { EncodedRangeResponse } from './range-response.ts';
import { RowPages } from './row-pages.ts';
import type { RowSlice } from './row-slice.ts';
import type { Scan } from './scan.ts';
import { Selection } from './selection.ts';
import { valueStart, withoutValue } from './value-field.ts';

/** The index may change between slices, but must not be compacted above the scan's revision. */
export class RangeScan implements Scan<EncodedRangeResponse> {
  readonly #sources: RangeSources;
  readonly #query: RangeQuery;
  /** The keys to consider, before filters and sorting. Capped at the count once that is known. */
  rowsMax: number;
  /** Each step collects one slice. */
  #steps: Steps | undefined;
  #selection: Selection | undefined;
  #isCollected = false;
  /** Number of keys in the range at the revision; 0 for a part. */
  #count = 0;
  /** The response's `more`: whether the limit excluded any rows. */
  #hasMore = false;
  readonly #rows = new RowPages();
  #lastPut: Put | undefined;

  constructor(sources: RangeSources, query: RangeQuery) {
    this.#sources = sources;
    this.#query = query;
    this.rowsMax = query.part?.rowsMax ?? keysToFetch(query.request);
  }

  get isPoint(): boolean {
    return this.#query.request.rangeEnd.length === 0;
  }

  get isDone(): boolean {
    return this.#isCollected || this.bytes >= this.#bytesMax;
  }

  get bytes(): number {
    return this.#rows.bytes;
  }

  get bytesHeld(): number {
    const freed = this.#query.spool?.freesMemory === true ? this.#rows.spooledBytes : 0;
    return this.bytes - freed + (this.#selection?.bytesHeld ?? 0);
  }

  get #bytesMax(): number {
    return this.#query.part?.bytesMax ?? Infinity;
  }

  offerRows(): void {
    this.#rows.offerTo(this.#query.spool);
  }

  collect(slice: RowSlice): void {
    this.#steps ??= this.#run(slice);
    this.#isCollected = this.#steps.next().done === true;
    if (this.#isCollected) this.#selection = undefined;
  }

  *#run(slice: RowSlice): Steps {
    const { request, part } = this.#query;
    if (part === undefined) {
      this.#count = yield* this.#countKeys();
      this.rowsMax = Math.min(this.rowsMax, this.#count);
    }
    if (this.rowsMax === 0) return;
    this.#selection = new Selection(this.#sources, this.#query, slice);
    let left = request.limit > 0 ? request.limit : Infinity;
    for (const puts of this.#selection.puts(this.rowsMax)) {
      if (puts === undefined) yield;
      else {
        this.#hasMore = puts.length > left;
        yield* this.#take(this.#hasMore ? puts.slice(0, left) : puts, slice);
        if (this.#hasMore) return;
        left -= puts.length;
      }
    }
  }

  *#take(puts: readonly Put[], slice: RowSlice): Steps {
    for (let at = 0; at < puts.length;) {
      if (slice.isFull || (slice.isWaiting && slice.bytes >= this.#bytesMax)) yield;
      if (this.#query.request.keysOnly) at += this.#takeKeys(puts, at, slice);
      else slice.read(puts[at++] as Put, this.#addRow, this.isPoint);
      this.#lastPut = puts[at - 1];
    }
  }

  *#countKeys(): Steps<number> {
    const { index, lookup, sliceKeysMax } = this.#sources;
    const { request, revision } = this.#query;
    const range = keyOrSpan(request.key, request.rangeEnd);
    if (range.kind === 'span') return yield* lookup.countAt(range.span, revision, sliceKeysMax);
    const slot = lookup.find(range.key);
    return Number(slot !== NO_SLOT && index.at(slot, revision) !== undefined);
  }

  /** Takes one or more rows without their values, from `first` on. Returns how many. */
  #takeKeys(puts: readonly Put[], first: number, slice: RowSlice): number {
    const { fields, count } = encodeKeyRows(this.#sources, puts, first);
    if (count > 0) {
      slice.add(fields, (rows) =>
        this.#rows.addRows(rows, count, Math.max(this.#rowsToFollow + 1 - count, 0)),
      );
      return count;
    }
    const put = puts[first] as Put;
    const row = this.#sources.values.inMemory(put);
    if (row === undefined) slice.read(put, this.#addKey, this.isPoint);
    // A row that waits is copied, and the slice does not count its value.
    else slice.add(slice.isWaiting ? withoutValue(row) : row, this.#addKey, valueStart(row));
    return 1;
  }

  readonly #addRow = (row: Uint8Array): void => this.#rows.add(row, this.#rowsToFollow);

  readonly #addKey = (row: Uint8Array): void => this.#rows.addWithoutValue(row, this.#rowsToFollow);

  /** Estimated number of rows after the next one. With a filter, the number of rows so far. */
  get #rowsToFollow(): number {
    const { request } = this.#query;
    const rows = request.limit > 0 ? Math.min(request.limit, this.rowsMax) : this.rowsMax;
    const { length } = this.#rows;
    return hasRevisionFilter(request) ? length : rows - length - 1;
  }

  respond(): EncodedRangeResponse {
    assert(this.isDone, 'the scan must be complete');
    this.offerRows();
    const { current, part } = this.#query;
    const response = new EncodedRangeResponse(this.#rows, {
      current,
      more: this.#hasMore,
      count: this.#count,
    });
    if (part !== undefined && this.#lastPut !== undefined)
      response.lastKey = this.#sources.index.key(this.#lastPut.slot);
    return response;
  }
}
