/** Evaluates one range in synchronous slices: counts its keys, and reads the rows of its `Selection`. */
import { assert } from '../../base/assert.ts';
import type { Chunks } from '../../base/chunks.ts';
import type { Steps } from '../../base/steps.ts';
import { ResponseHeader, SortTarget } from '../../pb/index.ts';
import { EXACT_BYTES_MAX } from '../index/revision-history.ts';
import { NO_SLOT } from '../key-index.ts';
import type { RangeOutline } from '../ports.ts';
import type { Put } from '../stored-values.ts';
import { keyOrSpan } from './key-or-span.ts';
import { encodeKeyRows } from './key-rows.ts';
import { comparesPastFields, hasRevisionFilter, keysToFetch } from './range-order.ts';
import type { RangeQuery, RangeSources } from './range-query.ts';
import { EncodedRangeResponse } from './range-response.ts';
import { fieldBytes, RowPages } from './row-pages.ts';
import { RowSlice } from './row-slice.ts';
import type { Scan } from './scan.ts';
import { type Batches, Selection } from './selection.ts';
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
    const { spooledBytes, takenBytes } = this.#rows;
    const freed = this.#query.spool?.freesMemory === true ? spooledBytes : takenBytes;
    return this.bytes - freed + (this.#selection?.bytesHeld ?? 0);
  }

  get #bytesMax(): number {
    return this.#query.part?.bytesMax ?? Infinity;
  }

  offerRows(): void {
    this.#rows.offerTo(this.#query.spool);
  }

  /** Removes the rows so far from the response. */
  takeRows(): Chunks {
    return this.#rows.take();
  }

  /** Whether the index alone has the keys of the response in their order, and the lengths of their rows. */
  get hasOutline(): boolean {
    const { request } = this.#query;
    return (
      request.sortTarget === SortTarget.KEY && !request.keysOnly && !comparesPastFields(request)
    );
  }

  /**
   * Walks the keys of a scan that {@link hasOutline} and has found rows. Undefined if a row is so long
   * that the index has rounded its length.
   */
  *outline(): Steps<RangeOutline | undefined> {
    const { index } = this.#sources;
    const selection = new Selection(this.#sources, this.#query, new RowSlice(this.#sources));
    let rowBytes = 0;
    for (const puts of this.#limited(selection)) {
      if (puts === undefined) yield;
      for (const { slot, main } of puts ?? []) {
        const length = index.rowBytesAt(slot, main);
        if (length >= EXACT_BYTES_MAX) return undefined;
        rowBytes += fieldBytes(length);
      }
    }
    const header = ResponseHeader.create({ revision: this.#query.current });
    return { header, more: this.#hasMore, count: this.#count, rowBytes };
  }

  collect(slice: RowSlice): void {
    this.#steps ??= this.#run(slice);
    this.#isCollected = this.#steps.next().done === true;
    if (this.#isCollected) this.#selection = undefined;
  }

  *#run(slice: RowSlice): Steps {
    if (this.#query.part === undefined) {
      this.#count = yield* this.#countKeys();
      this.rowsMax = Math.min(this.rowsMax, this.#count);
    }
    if (this.rowsMax === 0) return;
    this.#selection = new Selection(this.#sources, this.#query, slice);
    for (const puts of this.#limited(this.#selection)) {
      if (puts === undefined) yield;
      else yield* this.#take(puts, slice);
    }
  }

  /** The selected puts up to the request's limit. Notes whether there are more. */
  *#limited(selection: Selection): Batches<Put> {
    const { limit } = this.#query.request;
    let left = limit > 0 ? limit : Infinity;
    for (const puts of selection.puts(this.rowsMax)) {
      if (puts !== undefined && puts.length > left) {
        this.#hasMore = true;
        return yield puts.slice(0, left);
      }
      yield puts;
      left -= puts?.length ?? 0;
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
