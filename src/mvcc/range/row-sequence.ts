/** Keeps the rows of a slice in order, while some of them are fetched. */

import type { Miss } from '../stored-values.ts';

/** A row is copied only if it has to wait for an earlier one. */
export class RowSequence {
  /** The rows that are to be fetched. Empty again once all are settled. */
  misses: Miss[] = [];
  readonly #use: (row: Uint8Array) => void;
  readonly #retain: (row: Uint8Array) => Uint8Array;
  /** From the first miss on. Only the rows that wait for an earlier one are defined. */
  #rows: (Uint8Array | undefined)[] = [];
  /** The position of each miss in `#rows`. */
  #positions: number[] = [];
  #used = 0;

  /** The row that `use` gets is valid during the call. `retain` returns one that stays valid. */
  constructor(use: (row: Uint8Array) => void, retain: (row: Uint8Array) => Uint8Array) {
    this.#use = use;
    this.#retain = retain;
  }

  add(row: Uint8Array): void {
    if (this.misses.length === 0) this.#use(row);
    else this.#rows.push(this.#retain(row));
  }

  addMiss(miss: Miss): void {
    this.#positions.push(this.#rows.length);
    this.#rows.push(undefined);
    this.misses.push(miss);
  }

  /** Supplies the row of `misses[at]`. */
  settle(at: number, row: Uint8Array): void {
    const rows = this.#rows;
    const position = this.#positions[at] as number;
    if (position !== this.#used) {
      rows[position] = this.#retain(row);
      return;
    }
    for (let next: Uint8Array | undefined = row; next !== undefined; next = rows[this.#used]) {
      rows[this.#used++] = undefined;
      this.#use(next);
    }
    if (this.#used < rows.length) return;
    this.misses = [];
    this.#rows = [];
    this.#positions = [];
    this.#used = 0;
  }
}
