/** What the key index reports about its changes. */
import type { RemovedRevision } from './key-compactor.ts';
import type { Slot } from './slot.ts';

/** Callbacks for what `KeyIndex.compact` removes. */
export interface CompactionReport {
  readonly removed: (revision: RemovedRevision) => void;
  /** The slot's columns and key can still be read. */
  readonly freed: (slot: Slot) => void;
}

export interface RowSizeObserver {
  /** The key has a new revision with a KeyValue of `bytes`. `rowBytes` still is that of the previous one. */
  adding(slot: Slot, bytes: number): void;
  /** A compaction has removed rows of the key, which had `bytes` with their revision keys. */
  compacted(slot: Slot, bytes: number): void;
}
