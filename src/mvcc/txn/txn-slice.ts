/** Splits a long write into slices: it yields after a number of keys or bytes. */
import type { Steps } from '../../base/steps.ts';
import { SLICE_BYTES_MAX } from '../slice-size.ts';
import type { StoreCounters } from '../store-counters.ts';
import type { WriteTxn } from './write-txn.ts';

export class TxnSlice {
  readonly keysMax: number;
  readonly #txn: WriteTxn;
  readonly #counters: StoreCounters;
  #keys = 0;
  /** The txn's `bytesRead` at the start of this slice. */
  #bytesBefore = 0;

  constructor(txn: WriteTxn, counters: StoreCounters, keysMax: number) {
    this.#txn = txn;
    this.#counters = counters;
    this.keysMax = keysMax;
  }

  get isFull(): boolean {
    return this.#keys >= this.keysMax || this.#txn.bytesRead - this.#bytesBefore >= SLICE_BYTES_MAX;
  }

  /** Counts work. `bytes` are those of values that were not read through the txn. */
  add(keys: number, bytes = 0): void {
    this.#keys += keys;
    this.#txn.bytesRead += bytes;
  }

  /** Yields the turn, and begins the next slice. */
  *pause(): Steps {
    const operations = this.#counters.ofRequest;
    this.#txn.suspend();
    yield;
    this.#counters.begin(operations);
    this.#keys = 0;
    this.#bytesBefore = this.#txn.bytesRead;
  }

  /** Runs `steps`, each as a slice of the txn. */
  *run<Result>(steps: Steps<Result>): Steps<Result> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      yield* this.pause();
    }
  }
}
