/** Compacts the revisions of one key in the index. */

import type { Revision } from '../../base/ids.ts';
import { storedRowBytes } from '../backend/revision-key.ts';
import { type HistoryNode, NO_NODE, type RevisionHistory } from './revision-history.ts';
import { isTombstone, subOf } from './revision-tag.ts';
import type { Slot } from './slot.ts';
import { rowOf, type SlotColumns, type SlotPage } from './slot-columns.ts';

export interface RemovedRevision {
  readonly main: Revision;
  readonly sub: number;
  readonly tombstone: boolean;
}

/**
 * The result of compacting a key: it still has revisions (`kept`), has none (`empty`), or
 * `Compaction.budget` ran out (`unfinished`).
 */
export type Compacted = 'kept' | 'empty' | 'unfinished';

export interface Compaction {
  readonly compactRev: Revision;
  /** How many more revisions may be removed before the compaction yields to the event loop. */
  budget: number;
  /** Grows by the size of each removed row. */
  removedBytes: number;
  readonly removed: (revision: RemovedRevision) => void;
}

export class KeyCompactor {
  readonly #columns: SlotColumns;
  readonly #history: RevisionHistory;

  constructor(columns: SlotColumns, history: RevisionHistory) {
    this.#columns = columns;
    this.#history = history;
  }

  /**
   * Removes the key's superseded revisions. The newest revision <= compactRev is removed last, so
   * that lookups at revisions >= compactRev stay correct for an unfinished key.
   */
  compact(slot: Slot, compaction: Compaction): Compacted {
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    const main = page.modMain(row);
    if (main > compaction.compactRev) return this.#compactOlder(page, row, compaction);
    let older = page.older(row);
    for (; older !== NO_NODE && compaction.budget > 0; compaction.budget--) {
      this.#report(older, compaction);
      older = this.#history.drop(older);
    }
    page.setOlder(row, older);
    if (older !== NO_NODE) return 'unfinished';
    const tag = page.modTag(row);
    if (!isTombstone(tag) || main === compaction.compactRev) return 'kept';
    compaction.removedBytes += storedRowBytes(page.rowBytes(row), true);
    compaction.removed({ main, sub: subOf(tag), tombstone: true });
    return 'empty';
  }

  /** Compacts a key whose newest revision is above the compact revision. */
  #compactOlder(page: SlotPage, row: number, compaction: Compaction): Compacted {
    const history = this.#history;
    const head = page.older(row);
    const above = history.cutBefore(head, compaction.compactRev);
    const newest = above === NO_NODE ? head : history.next(above);
    if (newest === NO_NODE) return 'kept';
    for (; history.next(newest) !== NO_NODE; compaction.budget--) {
      if (compaction.budget <= 0) return 'unfinished';
      this.#report(history.next(newest), compaction);
      history.dropNext(newest);
    }
    if (isTombstone(history.tag(newest)) && history.main(newest) < compaction.compactRev) {
      this.#report(newest, compaction);
      if (above === NO_NODE) page.setOlder(row, history.drop(newest));
      else history.dropNext(above);
    }
    return 'kept';
  }

  #report(node: HistoryNode, compaction: Compaction): void {
    const tag = this.#history.tag(node);
    const main = this.#history.main(node);
    compaction.removedBytes += storedRowBytes(this.#history.rowBytes(node), isTombstone(tag));
    compaction.removed({ main, sub: subOf(tag), tombstone: isTombstone(tag) });
  }
}
