/** The store's components, injected dependencies and options. */
import type { Revision } from '../base/ids.ts';
import type { Backend } from '../base/ports/backend.ts';
import type { KeyIndex } from './key-index.ts';
import type { ChangeSink, LeaseAttacher } from './ports.ts';
import type { ResponseRoom } from './response-room.ts';
import type { StoreCounters } from './store-counters.ts';
import type { ValueCache } from './value-cache.ts';
import type { WriteBuffer } from './write-buffer.ts';

/** Default number of keys per slice: less than a millisecond of work. */
export const SLICE_KEYS_MAX = 1024;

export interface StorePorts {
  readonly backend: Backend;
  readonly index: KeyIndex;
  readonly values: ValueCache;
  readonly buffer: WriteBuffer;
  readonly leases: LeaseAttacher;
  readonly sink: ChangeSink;
  /** Without it, responses are not subject to backpressure. */
  readonly responses?: ResponseRoom | undefined;
  /** Yields to the event loop between slices: resolves after pending events have been handled. */
  yieldTurn(): Promise<void>;
  /** Resolves after the pause between two batches of a compaction (10 ms by default). */
  compactionPause(): Promise<void>;
  /** Called when a compaction begins to wait for disk space, and when it resumes. */
  readonly onCompactionStall?: ((isStalled: boolean) => void) | undefined;
  /** The disk has failed, or there is a bug, outside apply: the member must stop. */
  fatal(error: unknown): void;
  /** Times compactions, since the store has no clock. */
  readonly compactionObserver: CompactionObserver;
  /** The counters of the store that this one replaces, which it keeps incrementing. */
  readonly counters?: StoreCounters | undefined;
}

/** Observes the background work of compactions, which run one at a time. */
export interface CompactionObserver {
  began(): void;
  /** Runs one slice of the work, which blocks the main thread. */
  slice(part: CompactedPart, work: () => void): void;
  /** The current compaction has finished. Not called if closing the store aborted it. */
  ended(compaction: FinishedCompaction): void;
}

/** What a compaction slice works on: the key index, or the rows in the backend. */
export type CompactedPart = 'index' | 'rows';

export interface FinishedCompaction {
  /** The compact revision. */
  readonly revision: Revision;
  readonly removedRows: number;
  /** Hash of the rows as they were before the compaction. */
  readonly hash: number;
}

export interface StoreOptions {
  /** Rows that a compaction removes between two pauses (etcd: --compaction-batch-limit). */
  readonly compactionBatchLimit: number;
  /** Keys that one slice of a range or a compaction visits before it yields. */
  readonly sliceKeysMax: number;
}

export const STORE_OPTIONS_DEFAULT: StoreOptions = {
  compactionBatchLimit: 1000,
  sliceKeysMax: SLICE_KEYS_MAX,
};

/** A background task and its progress. */
export interface StoreTask {
  readonly kind: 'compaction' | 'defragmentation';
  readonly done: number;
  readonly total: number;
}
