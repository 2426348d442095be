/**
 * Passes the rows of one slice of a request to their users, in order. That happens at once until the
 * first miss. From there on the rows wait, until the owner has fetched the `misses` as one batch.
 */

import { retained } from '../../base/byte-arena.ts';
import type { KeyIndex } from '../key-index.ts';
import { SLICE_BYTES_MAX } from '../slice-size.ts';
import type { Put, StoredValues } from '../stored-values.ts';

/** `row` is valid during the call. */
export type UseRow = (row: Uint8Array) => void;

/** The fetched rows of single keys that may evict cached values, of each batch. */
const HOT_MISSES_MAX = 8;

export class RowSlice {
  /** The size of the slice's rows so far, including its misses. */
  bytes = 0;
  misses: Put[] = [];
  readonly #index: KeyIndex;
  readonly #values: StoredValues;
  /** `row` is undefined for a miss. */
  readonly #waiting: Readonly<{ use: UseRow; row?: Uint8Array; isHot?: boolean }>[] = [];
  #bytesMax = SLICE_BYTES_MAX;

  constructor({ index, values }: { readonly index: KeyIndex; readonly values: StoredValues }) {
    this.#index = index;
    this.#values = values;
  }

  /** The slice ends with the row that reaches `bytesMax`. */
  begin(bytesMax: number): void {
    this.bytes = 0;
    this.#bytesMax = bytesMax;
  }

  get isFull(): boolean {
    return this.bytes >= this.#bytesMax;
  }

  get isWaiting(): boolean {
    return this.misses.length > 0;
  }

  /** Adds a row that is at hand. Only `bytes` of it count. */
  add(row: Uint8Array, use: UseRow, bytes: number = row.length): void {
    this.bytes += bytes;
    if (this.isWaiting) this.#waiting.push({ use, row: retained(row) });
    else use(row);
  }

  /** Adds a stored row. It `isHot` if its key was asked for by name. */
  read(put: Put, use: UseRow, isHot: boolean): void {
    // A row that has to wait anyway is read by the fetch, off the main thread.
    const row = this.isWaiting ? this.#values.inMemory(put) : this.#values.read(put, isHot);
    if (row !== undefined) return this.add(row, use);
    this.bytes += this.#index.rowBytesAt(put.slot, put.main);
    this.misses.push(put);
    this.#waiting.push({ use, isHot });
  }

  /** Takes the rows of the `misses`, and uses all that have waited. */
  settle(fetched: readonly Uint8Array[]): void {
    const { misses } = this;
    this.misses = [];
    let at = 0;
    for (const { use, row, isHot = false } of this.#waiting.splice(0)) {
      if (row === undefined)
        this.#values.keep(
          misses[at] as Put,
          fetched[at] as Uint8Array,
          isHot && at < HOT_MISSES_MAX,
        );
      use(row ?? (fetched[at++] as Uint8Array));
    }
  }
}
