/** Collects a batch's changes to packed rows, keeping appends apart from all other changes. */
import { compareBytes, copyBytes } from '../../../base/bytes.ts';
import type { BackendRow } from '../../../base/ports/backend.ts';
import { ChunkBuilder, type PagePool } from './chunk-builder.ts';

export interface RowChange {
  readonly key: Uint8Array;
  /** The row's new value; undefined when the row is removed. */
  readonly value: Uint8Array | undefined;
}

export class RowChanges {
  /** Appended rows, in order. Their keys are greater than all existing keys. */
  readonly added: ChunkBuilder;
  readonly #others: RowChange[] = [];

  constructor(pool: PagePool) {
    this.added = new ChunkBuilder(pool);
  }

  /** Records a change other than an append. The last change to a key wins. */
  change({ key, value }: RowChange): void {
    this.#others.push({ key: copyBytes(key), value: value && copyBytes(value) });
  }

  /** The changes that {@link change} has recorded: one per key, in key order. */
  get others(): readonly RowChange[] {
    if (isAscending(this.#others)) return this.#others;
    const sorted = this.#others.toSorted((a, b) => compareBytes(a.key, b.key));
    return sorted.filter(({ key }, at) => {
      const next = sorted[at + 1];
      return next === undefined || compareBytes(key, next.key) !== 0;
    });
  }
}

/** Applies changes to rows; both must be in key order. Returns undefined if nothing changes. */
export function changedRows(
  rows: readonly BackendRow[],
  changes: readonly RowChange[],
): BackendRow[] | undefined {
  const changed: BackendRow[] = [];
  let isChanged = false;
  let at = 0;
  for (const { key, value } of changes) {
    for (; at < rows.length && compareBytes((rows[at] as BackendRow).key, key) < 0; at++) {
      changed.push(rows[at] as BackendRow);
    }
    const exists = at < rows.length && compareBytes((rows[at] as BackendRow).key, key) === 0;
    if (exists) at++;
    if (value !== undefined) changed.push({ key, value });
    if (exists || value !== undefined) isChanged = true;
  }
  for (; at < rows.length; at++) changed.push(rows[at] as BackendRow);
  return isChanged ? changed : undefined;
}

/** Whether the keys ascend already, as when a compaction removes rows. */
function isAscending(changes: readonly RowChange[]): boolean {
  return changes.every(
    ({ key }, at) => at === 0 || compareBytes((changes[at - 1] as RowChange).key, key) < 0,
  );
}
