/** The parts that a store is built from, its ports to the outside and its options. */
import type { Revision } from '../base/ids.ts';
import type { Backend } from '../base/ports/backend.ts';
import type { KeyIndex } from './key-index.ts';
import type { ChangeSink, LeaseAttacher, ResponseRoom } from './ports.ts';
import { RANGE_BYTES_MAX } from './range/range-budget.ts';
import type { StoreCounters } from './store-counters.ts';
import type { ValueCache } from './value-cache.ts';
import type { WriteBuffer } from './write-buffer.ts';

/** Keys of a slice by default: less than a millisecond of work. */
export const SLICE_KEYS_MAX = 1024;

export interface StorePorts {
  readonly backend: Backend;
  readonly index: KeyIndex;
  readonly values: ValueCache;
  readonly buffer: WriteBuffer;
  readonly leases: LeaseAttacher;
  readonly sink: ChangeSink;
  /** Without it, no response waits. */
  readonly responses?: ResponseRoom | undefined;
  /** Resolves after the events that are waiting now have been handled: between slices of work. */
  yieldTurn(): Promise<void>;
  /** Resolves after the pause between two batches of a compaction (10 ms by default). */
  compactionPause(): Promise<void>;
  /** Called when a compaction begins to wait for disk space, and when it resumes. */
  readonly onCompactionStall?: ((isStalled: boolean) => void) | undefined;
  /** A background job failed on the disk: the member must stop. */
  fatal(error: unknown): void;
  /** Measures compactions, which the store has no clock for. */
  readonly compactionObserver: CompactionObserver;
  /** Counters of the store whose place this one takes: it counts on in them. */
  readonly counters?: StoreCounters | undefined;
}

/** Told of the removal of history: one compaction after the other. */
export interface CompactionObserver {
  began(): void;
  /** Does a slice of the work: all else that the member does waits for it. */
  slice(part: CompactedPart, work: () => void): void;
  /** The compaction that began last is done; not told of one that a closing store gives up. */
  ended(compaction: FinishedCompaction): void;
}

/** The data that a slice of a compaction goes over: the index of keys, or the rows of history. */
export type CompactedPart = 'index' | 'rows';

export interface FinishedCompaction {
  /** The floor: what only older revisions need is gone. */
  readonly revision: Revision;
  readonly removedRows: number;
  /** Hash of the rows as they were before. */
  readonly hash: number;
}

export interface StoreOptions {
  /** Rows that a compaction removes between two pauses (etcd: --compaction-batch-limit). */
  readonly compactionBatchLimit: number;
  /** Bytes that unfinished ranges may hold together; see RANGE_BYTES_MAX. */
  readonly rangeBytesMax: number;
  /** Keys that one slice of a range or of a compaction looks at before it yields its turn. */
  readonly sliceKeysMax: number;
}

export const STORE_OPTIONS_DEFAULT: StoreOptions = {
  compactionBatchLimit: 1000,
  rangeBytesMax: RANGE_BYTES_MAX,
  sliceKeysMax: SLICE_KEYS_MAX,
};

/** Work in the background, and how far it has come. */
export interface StoreTask {
  readonly kind: 'compaction' | 'defragmentation';
  readonly done: number;
  readonly total: number;
}
