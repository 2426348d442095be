/**
 * Predicts which values a write will read when it is applied. A wrong prediction costs
 * time only: apply reads what is missing itself.
 */

import type { Revision } from '../../base/ids.ts';
import type { RangeRequest } from '../../pb/index.ts';
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RequestOp,
  type TxnRequest,
} from '../../pb/index.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { StorePorts } from '../store-ports.ts';
import type { Miss } from '../stored-values.ts';
import { readsRow } from './compare-evaluator.ts';

/** The most values that one prediction lists, which bounds its time. */
export const NEEDED_VALUES_MAX = 4096;

export class NeededValues {
  /** Live slots, in the order in which apply will read them. */
  readonly slots: Set<Slot> = new Set();
  /** The rows that gets at a past revision will read. */
  readonly past: Miss[] = [];
  /** Whether a client waits for the next request's response. If not, nothing is read for it. */
  isAwaited = true;
  readonly #ports: Pick<StorePorts, 'index' | 'sink'>;
  readonly #compactRevision: Revision;
  #pastKeys = 0;

  constructor(ports: Pick<StorePorts, 'index' | 'sink'>, compactRevision: Revision) {
    this.#compactRevision = compactRevision;
    this.#ports = ports;
  }

  put({ key, prevKv, ignoreValue, ignoreLease }: PutRequest): void {
    if ((prevKv && this.isAwaited) || ignoreValue || ignoreLease || this.#isWatched(key))
      this.addKey(key);
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): void {
    for (const slot of this.#liveSlots(key, rangeEnd)) {
      if ((prevKv && this.isAwaited) || this.#isWatched(this.#ports.index.key(slot)))
        this.slots.add(slot);
    }
  }

  /** The keys of a lease that is being revoked. */
  deleteKeys(keys: Iterable<Uint8Array>): void {
    let left = this.#remaining;
    for (const key of keys) {
      if (left-- === 0) return;
      if (this.#isWatched(key)) this.addKey(key);
    }
  }

  /**
   * Includes both branches, unless all compares are mod_revision equalities, as Kubernetes sends
   * them, and the index shows that they hold.
   */
  txn({ compare, success, failure }: TxnRequest): void {
    for (const one of compare) if (readsRow(one)) this.#addRange(one.key, one.rangeEnd);
    for (const op of success) this.#op(op);
    if (compare.every((one) => this.#isCurrentRevision(one))) return;
    for (const op of failure) this.#op(op);
  }

  #op({ requestPut, requestDeleteRange, requestTxn, requestRange: range }: RequestOp): void {
    if (requestPut !== undefined) this.put(requestPut);
    else if (requestDeleteRange !== undefined) this.deleteRange(requestDeleteRange);
    else if (requestTxn !== undefined) this.txn(requestTxn);
    else if (this.isAwaited && range?.countOnly === false) this.#range(range);
  }

  #range({ key, rangeEnd, revision, keysOnly, limit }: RangeRequest): void {
    const rowsMax = limit > 0 ? limit + 1 : Infinity;
    if (revision <= 0) return keysOnly ? undefined : this.#addRange(key, rangeEnd, rowsMax);
    // A compaction may be removing such rows.
    if (revision < this.#compactRevision) return;
    for (const slot of this.#liveSlots(key, rangeEnd, rowsMax)) {
      this.#pastKeys++;
      const at = this.#ports.index.at(slot, revision);
      if (at !== undefined) this.past.push({ slot, main: at.main, sub: at.sub });
    }
  }

  #isCurrentRevision({ target, result, key, rangeEnd, modRevision = 0 }: Compare): boolean {
    if (target !== CompareTarget.MOD || result !== CompareResult.EQUAL) return false;
    if (rangeEnd.length > 0) return false;
    const slot = this.#liveSlot(key);
    return modRevision === (slot === NO_SLOT ? 0 : this.#ports.index.modMain(slot));
  }

  #isWatched(key: Uint8Array): boolean {
    return this.#ports.sink.interest(key) === 'event-with-prev';
  }

  addKey(key: Uint8Array): void {
    const slot = this.#liveSlot(key);
    if (slot !== NO_SLOT && this.#remaining > 0) this.slots.add(slot);
  }

  #addRange(key: Uint8Array, rangeEnd: Uint8Array, limit = Infinity): void {
    for (const slot of this.#liveSlots(key, rangeEnd, limit)) this.slots.add(slot);
  }

  #liveSlots(key: Uint8Array, rangeEnd: Uint8Array, limit = Infinity): readonly Slot[] {
    if (this.#remaining === 0) return [];
    const range = keyOrSpan(key, rangeEnd);
    if (range.kind === 'key') return [this.#liveSlot(key)].filter((slot) => slot !== NO_SLOT);
    return this.#ports.index.liveSlots(range.span, Math.min(limit, this.#remaining));
  }

  #liveSlot(key: Uint8Array): Slot {
    const { index } = this.#ports;
    const slot = index.find(key);
    return slot !== NO_SLOT && index.isLive(slot) ? slot : NO_SLOT;
  }

  get #remaining(): number {
    return NEEDED_VALUES_MAX - this.slots.size - this.#pastKeys;
  }
}
