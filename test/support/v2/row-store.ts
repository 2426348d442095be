/** A store for the rows of a tree, in which a change that is proposed is committed at once. */
import type { CommittedRow, TreeChanges } from '../../../src/v2/index.ts';

export class RowStore {
  readonly #rows = new Map<string, Uint8Array>();

  /** All rows in the order of their keys, as a member reads them when it starts. */
  get rows(): CommittedRow[] {
    const sorted = [...this.#rows].sort(([a], [b]) => (a < b ? -1 : 1));
    return sorted.map(([key, value]) => ({ key, value }));
  }

  /** Carries changes out; returns what those are told who follow the store. */
  commit({ removed, removedBelow, put }: TreeChanges): CommittedRow[] {
    const gone = [...this.#rows.keys()].filter(
      (key) => removed.includes(key) || removedBelow.some((prefix) => key.startsWith(prefix)),
    );
    for (const key of gone) this.#rows.delete(key);
    for (const { key, value } of put) this.#rows.set(key, value);
    return [...gone.sort().map((key) => ({ key, value: undefined })), ...put];
  }
}
