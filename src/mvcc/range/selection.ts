/**
 * Finds the keys of a range's response, in order, as etcd does: take the keys at one revision, filter
 * them, and sort them. It reads a row only where the index lacks a field that the request compares.
 */
import { compareBytes, EMPTY_BYTES, keySuccessor } from '../../base/bytes.ts';
import { owned } from '../../base/owned-bytes.ts';
import { SortedPrefix } from '../../base/sliced-sort.ts';
import { KeyValue, SortOrder, SortTarget } from '../../pb/index.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import type { Put } from '../stored-values.ts';
import { keyOrSpan } from './key-or-span.ts';
import {
  comparesPastFields,
  hasRevisionFilter,
  passesRevisionFilter,
  type RankedFields,
  sortNumber,
} from './range-order.ts';
import type { RangeQuery, RangeSources } from './range-query.ts';
import type { RowSlice } from './row-slice.ts';

/** Yields undefined where the current slice must end. */
export type Batches<T> = Generator<readonly T[] | undefined, void, undefined>;

interface Candidate extends RankedFields {
  readonly put: Put;
  /** Empty unless the range is sorted by value. */
  value: Uint8Array;
}

/** A sort's memory for each key, and V8's overhead for a value that it holds. */
const SORTED_KEY_BYTES = 48;
const VALUE_OBJECT_BYTES = 200;

export class Selection {
  readonly #sources: RangeSources;
  readonly #query: RangeQuery;
  readonly #slice: RowSlice;
  #sorted: { readonly bytes: number } | undefined;

  constructor(sources: RangeSources, query: RangeQuery, slice: RowSlice) {
    this.#sources = sources;
    this.#query = query;
    this.#slice = slice;
  }

  get bytesHeld(): number {
    return this.#sorted?.bytes ?? 0;
  }

  /** Selects among the first `keysMax` keys. A limit may leave out all results after `limit + 1`. */
  puts(keysMax: number): Batches<Put> {
    const { request } = this.#query;
    const { sortTarget, sortOrder } = request;
    const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
    if (sortTarget === SortTarget.KEY) {
      const puts = this.#walk(keysMax, sign < 0);
      return hasRevisionFilter(request) ? putsOf(this.#filter(puts)) : puts;
    }
    const candidates = this.#filter(this.#walk(keysMax, false));
    const count = request.limit > 0 ? request.limit + 1 : Infinity;
    if (sortTarget === SortTarget.VALUE) {
      const byValue = new SortedPrefix<Slot, Uint8Array>(count, {
        compare: (a, b) => sign * compareBytes(a, b),
        bytesOf: ({ length }) => SORTED_KEY_BYTES + VALUE_OBJECT_BYTES + length,
      });
      return this.#sort(candidates, byValue, ({ value }) => value);
    }
    const byNumber = new SortedPrefix<Slot, number>(count, {
      compare: (a, b) => sign * (a - b),
      bytesOf: () => SORTED_KEY_BYTES,
    });
    return this.#sort(candidates, byNumber, (candidate) => sortNumber(candidate, sortTarget));
  }

  /** The first `keysMax` keys that exist at the revision. */
  *#walk(keysMax: number, isDescending: boolean): Batches<Put> {
    const { index, lookup, sliceKeysMax } = this.#sources;
    const { request, revision } = this.#query;
    const range = keyOrSpan(request.key, request.rangeEnd);
    if (range.kind === 'key') {
      const slot = lookup.find(range.key);
      return yield this.#putsAt(slot === NO_SLOT ? [] : [slot]);
    }
    let { span } = range;
    for (let [left, sliceLeft] = [keysMax, sliceKeysMax]; ;) {
      // A few spare slots make up for keys that did not exist then, which saves a second search.
      const slotsMax = Math.min(left + 16, sliceLeft);
      const slots = lookup.slotsAt(span, revision, slotsMax, isDescending);
      const puts = this.#putsAt(slots).slice(0, left);
      left -= puts.length;
      if (left === 0 || slots.length < slotsMax) return yield puts;
      // Before the batch is used: between two slices, a compaction may free the slot of a tombstone.
      const last = index.key(slots.at(-1) as Slot);
      span = isDescending ? { ...span, end: last } : { ...span, start: keySuccessor(last) };
      yield puts;
      sliceLeft -= slotsMax;
      if (sliceLeft > 0) continue;
      yield;
      sliceLeft = sliceKeysMax;
    }
  }

  #putsAt(slots: readonly Slot[]): Put[] {
    const puts: Put[] = [];
    for (const slot of slots) {
      const put = this.#sources.values.putAt(slot, this.#query.revision);
      if (put !== undefined) puts.push(put);
    }
    return puts;
  }

  /** Finds the fields that the request compares, and applies its filters. */
  *#filter(batches: Batches<Put>): Batches<Candidate> {
    const [{ request }, slice] = [this.#query, this.#slice];
    for (const puts of batches) {
      if (puts === undefined) yield;
      for (let at = 0; puts !== undefined && at < puts.length;) {
        if (slice.isFull) yield;
        const bytesBefore = slice.bytes;
        const candidates: Candidate[] = [];
        do candidates.push(this.#candidate(puts[at++] as Put));
        while (at < puts.length && !slice.isFull);
        if (slice.isWaiting && slice.bytes > bytesBefore) yield;
        yield candidates.filter((candidate) => passesRevisionFilter(candidate, request));
      }
    }
  }

  /** The fields that come from a row are right only once the slice no longer waits. */
  #candidate(put: Put): Candidate {
    const { index, values } = this.#sources;
    const { request } = this.#query;
    const isByValue = request.sortTarget === SortTarget.VALUE;
    const candidate: Candidate = {
      put,
      modRevision: put.main,
      createRevision: index.createMain(put.slot),
      version: index.version(put.slot),
      value: EMPTY_BYTES,
    };
    if (isByValue || (comparesPastFields(request) && !values.isNewest(put)))
      this.#slice.read(put, (row) => readFields(row, candidate, isByValue), false);
    return candidate;
  }

  /** The slots of keys that exist at the revision stay valid, since compactions wait for the range. */
  *#sort<K>(
    batches: Batches<Candidate>,
    sorted: SortedPrefix<Slot, K>,
    keyOf: (candidate: Candidate) => K,
  ): Batches<Put> {
    this.#sorted = sorted;
    for (const candidates of batches) {
      if (candidates === undefined) yield;
      for (const candidate of candidates ?? []) sorted.add(candidate.put.slot, keyOf(candidate));
      yield* sorted.trim();
    }
    const slots = yield* sorted.finish();
    const { sliceKeysMax } = this.#sources;
    for (let at = 0; at < slots.length; at += sliceKeysMax) {
      if (at > 0) yield;
      yield this.#putsAt(slots.slice(at, at + sliceKeysMax));
    }
  }
}

function* putsOf(batches: Batches<Candidate>): Batches<Put> {
  for (const candidates of batches) yield candidates?.map(({ put }) => put);
}

function readFields(row: Uint8Array, candidate: Candidate, withValue: boolean): void {
  const { createRevision, version, value } = KeyValue.decode(row);
  candidate.createRevision = createRevision;
  candidate.version = version;
  if (withValue) candidate.value = owned(value);
}
