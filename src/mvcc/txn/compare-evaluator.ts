/** Evaluates the compares of a txn against the newest state. */
import { compareBytes, EMPTY_BYTES, keySuccessor } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { type Compare, CompareResult, CompareTarget, KeyValue } from '../../pb/index.ts';
import { type KeyIndex, type KeySpan, NO_SLOT, type Slot } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { StoreCounters } from '../store-counters.ts';
import type { StoredValues } from '../stored-values.ts';
import type { PreviousValues } from './previous-values.ts';
import type { TxnSlice } from './txn-slice.ts';

/** Keys that a range compare looks up at a time. It stops at the first key that fails. */
const COMPARE_SLICE_KEYS = 256;

export class CompareEvaluator {
  readonly #index: KeyIndex;
  readonly #values: StoredValues;
  readonly #counters: StoreCounters;
  readonly #previous: PreviousValues;

  constructor(
    index: KeyIndex,
    values: StoredValues,
    previous: PreviousValues,
    counters: StoreCounters,
  ) {
    this.#previous = previous;
    this.#index = index;
    this.#values = values;
    this.#counters = counters;
  }

  /** Whether all compares of a write txn hold. The state must not change between the steps. */
  *holdAll(compares: readonly Compare[], slice: TxnSlice): Steps<boolean> {
    for (const compare of compares) {
      if (slice.isFull) yield* slice.pause();
      slice.add(1);
      const range = keyOrSpan(compare.key, compare.rangeEnd);
      const loading = range.kind === 'key' ? this.#loadingFor(compare) : undefined;
      if (loading !== undefined) yield* slice.run(loading);
      const holds =
        range.kind === 'span'
          ? yield* this.#holdsInSpan(compare, range.span, slice)
          : this.#holdsForKey(compare);
      if (!holds) return false;
    }
    return true;
  }

  /** The steps that must precede {@link holdsForKey}, if it needs a value that is not in memory. */
  #loadingFor(compare: Compare): Steps | undefined {
    return readsRow(compare) ? this.#previous.forKey(compare.key, true) : undefined;
  }

  /** For a compare of a single key. */
  #holdsForKey(compare: Compare): boolean {
    this.#counters.ranges++;
    const slot = this.#index.find(compare.key);
    const isLive = slot !== NO_SLOT && this.#index.isLive(slot);
    return this.#holdsFor(isLive ? slot : NO_SLOT, compare);
  }

  /** Whether the compare holds for all keys of a span. An empty span counts as one missing key. */
  *#holdsInSpan(compare: Compare, { start, end }: KeySpan, slice: TxnSlice): Steps<boolean> {
    this.#counters.ranges++;
    const index = this.#index;
    const readsRows = readsRow(compare);
    let slots = index.liveSlots({ start, end }, COMPARE_SLICE_KEYS);
    if (slots.length === 0) return this.#holdsFor(NO_SLOT, compare);
    for (;;) {
      for (let at = 0; at < slots.length; ) {
        if (slice.isFull) yield* slice.pause();
        const loading = readsRows ? this.#previous.forSlots(slots, at, true) : undefined;
        if (loading !== undefined) yield* slice.run(loading);
        // If rows are read, any one may fill the slice. Otherwise keys are counted in bulk.
        const slot = slots[at] as Slot;
        const count = readsRows ? 1 : Math.min(slice.keysLeft, slots.length - at);
        slice.add(count, readsRows ? index.rowBytes(slot) : 0);
        const holds = readsRows
          ? this.#holdsFor(slot, compare)
          : this.#holdsForEach(slots.slice(at, at + count), compare);
        if (!holds) return false;
        at += count;
      }
      const last = slots.at(-1);
      if (last === undefined) return true;
      const next = keySuccessor(index.key(last));
      slots = index.liveSlots({ start: next, end }, COMPARE_SLICE_KEYS);
    }
  }

  /** Whether the compare holds for the newest revision of each live key in `slots`. */
  #holdsForEach(slots: readonly Slot[], compare: Compare): boolean {
    return slots.every((slot) => this.#holdsFor(slot, compare));
  }

  /** Whether the compare holds for one key. NO_SLOT stands for a missing one. */
  #holdsFor(slot: Slot, compare: Compare): boolean {
    if (slot === NO_SLOT) return holdsForRow(compare, undefined);
    if (readsRow(compare)) return holdsForRow(compare, KeyValue.decode(this.#values.newest(slot)));
    return holdsInIndex(compare, this.#index, slot);
  }
}

/** For the newest revision of a live key, unless the compare {@link readsRow}. */
export function holdsInIndex(compare: Compare, index: KeyIndex, slot: Slot): boolean {
  const { target, result, version = 0, createRevision = 0, modRevision = 0 } = compare;
  if (target === CompareTarget.VERSION) return isResult(result, index.version(slot) - version);
  if (target === CompareTarget.CREATE)
    return isResult(result, index.createMain(slot) - createRevision);
  return isResult(result, target === CompareTarget.MOD ? index.modMain(slot) - modRevision : 0);
}

type ComparedRow = Omit<KeyValue, 'key'>;

const MISSING_ROW: ComparedRow = KeyValue.create();

/** Whether the compare holds for a row. A missing row has no value, and its other fields are zero. */
export function holdsForRow(compare: Compare, row: ComparedRow | undefined): boolean {
  if (row === undefined && compare.target === CompareTarget.VALUE) return false;
  return isResult(compare.result, differenceOf(row ?? MISSING_ROW, compare));
}

/** The sign of the stored value minus the operand. An unknown target compares as equal. */
function differenceOf(row: ComparedRow, compare: Compare): number {
  switch (compare.target) {
    case CompareTarget.VERSION:
      return row.version - (compare.version ?? 0);
    case CompareTarget.CREATE:
      return row.createRevision - (compare.createRevision ?? 0);
    case CompareTarget.MOD:
      return row.modRevision - (compare.modRevision ?? 0);
    case CompareTarget.VALUE:
      return compareBytes(row.value, compare.value ?? EMPTY_BYTES);
    case CompareTarget.LEASE:
      return compareLeases(row.lease, compare.lease ?? 0n);
    default:
      return 0;
  }
}

/** Whether the compare needs a key's row; the index has all other targets. */
export function readsRow({ target }: Compare): boolean {
  return target === CompareTarget.VALUE || target === CompareTarget.LEASE;
}

/** Whether `difference` satisfies the compare's operator. An unknown operator always holds. */
function isResult(result: CompareResult, difference: number): boolean {
  switch (result) {
    case CompareResult.EQUAL:
      return difference === 0;
    case CompareResult.GREATER:
      return difference > 0;
    case CompareResult.LESS:
      return difference < 0;
    case CompareResult.NOT_EQUAL:
      return difference !== 0;
    default:
      return true;
  }
}

function compareLeases(a: LeaseId, b: LeaseId): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
