/**
 * Deletes any number of keys as one revision, in slices, so that the member keeps sending heartbeats
 * and serving reads meanwhile. A deletion that fits into one slice takes no step.
 */
import { compareBytes } from '../../base/bytes.ts';
import type { Steps } from '../../base/steps.ts';
import { type KeyIndex, type KeySpan, NO_SLOT } from '../key-index.ts';
import { SLICE_BYTES_MAX } from '../range/range-scan.ts';
import { sortInSlices } from '../range/sliced-sort.ts';
import type { WriteTxn } from './write-txn.ts';

export class SlicedDelete {
  deleted = 0;
  readonly #txn: WriteTxn;
  readonly #index: KeyIndex;
  readonly #sliceKeysMax: number;
  /** `deleted` and the txn's `bytesRead` at the start of this slice. */
  #sliceStart = { keys: 0, bytes: 0 };

  constructor(txn: WriteTxn, index: KeyIndex, sliceKeysMax: number) {
    this.#txn = txn;
    this.#index = index;
    this.#sliceKeysMax = sliceKeysMax;
  }

  /** Deletes those of `keys` that exist, in the given order. */
  *keys(keys: readonly Uint8Array[]): Steps {
    for (const key of keys) {
      if (this.#isSliceFull) yield* this.#pause();
      const slot = this.#index.find(key);
      if (slot === NO_SLOT || !this.#index.isLive(slot)) continue;
      this.#txn.delete(slot);
      this.deleted++;
    }
  }

  /** Deletes the keys of `span`, and adds their values to `prevKvs` if that is given. */
  *span(span: KeySpan, prevKvs: Uint8Array[] | undefined): Steps {
    for (let isMore = true; isMore; ) {
      // Deleted keys are no longer live, so each search may begin at the start of the span.
      const slots = this.#index.liveSlots(span, this.#sliceKeysMax);
      for (const slot of slots) {
        if (this.#isSliceFull) yield* this.#pause();
        prevKvs?.push(this.#txn.value(slot));
        this.#txn.delete(slot);
        this.deleted++;
      }
      isMore = slots.length === this.#sliceKeysMax;
    }
  }

  get #isSliceFull(): boolean {
    const { keys, bytes } = this.#sliceStart;
    return (
      this.deleted - keys >= this.#sliceKeysMax || this.#txn.bytesRead - bytes >= SLICE_BYTES_MAX
    );
  }

  *#pause(): Steps {
    this.#txn.suspend();
    yield;
    this.#sliceStart = { keys: this.deleted, bytes: this.#txn.bytesRead };
  }
}

/** Collects `keys` and sorts them by their bytes. */
export function* sortedInSlices(
  keys: Iterable<Uint8Array>,
  sliceKeysMax: number,
): Steps<Uint8Array[]> {
  const all: Uint8Array[] = [];
  for (const key of keys) {
    if (all.length > 0 && all.length % sliceKeysMax === 0) yield;
    all.push(key);
  }
  return yield* sortInSlices(all, { of: (key) => key, compare: compareBytes });
}
