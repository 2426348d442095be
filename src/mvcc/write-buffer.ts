/**
 * The write buffer: applied changes that are not yet committed to the backend.
 *
 * It has two generations: one being filled, and at most one being committed. The rows of both stay
 * readable, so that reads see every applied write. While watchers read history, rows are retained
 * after their commit, so that those that are slightly behind need no disk read.
 *
 * Operations go into the backend's batch as they arrive, and rows of bucket `key` are also stored
 * here. The invariants (WB-I1 and following) are in `backend/README.md`.
 */
import { assert } from '../base/assert.ts';
import { u64BeBytes } from '../base/bytes.ts';
import type { LogIndex, Revision, Term } from '../base/ids.ts';
import { type Backend, type BackendBatch, BackendError, Bucket } from '../base/ports/backend.ts';
import type { BucketWriter } from '../base/ports/bucket-writer.ts';
import { BatchMarker } from './backend/batch-marker.ts';
import { type BackendMeta, MetaKey } from './backend/meta.ts';
import { RecentRows, type RowsPart } from './backend/recent-rows.ts';
import { REVISION_KEY_BYTES, type RevisionKey, writeRevisionKey } from './backend/revision-key.ts';
import type { HistoryRow } from './ports.ts';

/** Operations in a batch at which `isFull` becomes true. One entry may exceed the limit. */
export const BATCH_OPERATIONS_MAX = 10_000;
/** Bytes of keys and values in a batch at which `isFull` becomes true. One entry may exceed it. */
export const BATCH_BYTES_MAX: number = 8 * 1024 * 1024;
/** Bytes of flushed rows to retain in memory. Beyond that, the oldest batches are dropped. */
export const KEPT_BYTES_MAX: number = 8 * 1024 * 1024;

export interface WriteBufferBounds {
  readonly backendBatchLimit: number;
  readonly batchBytesMax: number;
  readonly keptBytesMax: number;
}

const BOUNDS_DEFAULT: WriteBufferBounds = {
  backendBatchLimit: BATCH_OPERATIONS_MAX,
  batchBytesMax: BATCH_BYTES_MAX,
  keptBytesMax: KEPT_BYTES_MAX,
};

/**
 * Resolves when the WAL has synced the entries up to `index`; undefined if it already has. Rejects
 * if it never will.
 */
export type UntilSynced = (index: LogIndex) => Promise<void> | undefined;

/** The buffer's initial state, from `loadMeta`. */
export type WriteBufferStart = Pick<
  BackendMeta,
  'consistentIndex' | 'term' | 'currentRevision' | 'batch'
>;

/** A batch, and the raft index of its last entry. */
interface Generation {
  readonly batch: BackendBatch;
  readonly operations: number;
  readonly index: LogIndex;
  /** The value of `bytesWritten` when the batch was cut. */
  readonly bytesEnd: number;
}

export class WriteBuffer implements BucketWriter {
  readonly #backend: Backend;
  readonly #bounds: WriteBufferBounds;
  readonly #marker: BatchMarker;
  readonly #rows: RecentRows;
  readonly #untilSynced: UntilSynced | undefined;

  /** The batch being filled. */
  #batch: BackendBatch;
  #bytesWritten = 0;
  /** The value of `bytesWritten` when the current batch started. */
  #bytesCut = 0;
  #operationsCut = 0;
  #bytesFlushed = 0;
  #rowBytesWritten = 0;
  #committing: Generation | undefined;
  #appliedIndex: LogIndex;
  #appliedTerm: Term;
  #durableIndex: LogIndex;

  /** The commit in flight. Stays set after a failure, so that all later commits fail too. */
  #inFlight: Promise<void> | undefined;
  /** The commit that follows the one in flight; its batch is not cut yet. */
  #following: Promise<void> | undefined;
  #isAbandoned = false;
  #isAwaitingWal = false;
  /** Set from {@link hold} until {@link release}. */
  #held: { readonly released: Promise<void>; readonly release: () => void } | undefined;

  // Reused for each row: a backend copies its arguments.
  readonly #putKey = new Uint8Array(REVISION_KEY_BYTES);
  readonly #tombstoneKey = new Uint8Array(REVISION_KEY_BYTES + 1);

  /** `untilSynced` is needed if entries can be applied before the WAL has them. */
  constructor(
    start: WriteBufferStart,
    backend: Backend,
    bounds: WriteBufferBounds = BOUNDS_DEFAULT,
    untilSynced?: UntilSynced,
  ) {
    this.#untilSynced = untilSynced;
    this.#backend = backend;
    this.#bounds = bounds;
    this.#marker = new BatchMarker(start.batch);
    this.#rows = new RecentRows(start.currentRevision, bounds.keptBytesMax);
    this.#batch = backend.batch();
    this.#appliedIndex = start.consistentIndex;
    this.#appliedTerm = start.term;
    this.#durableIndex = start.consistentIndex;
  }

  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    this.#batch.put(bucket, key, value);
    this.#bytesWritten += key.length + value.length;
  }

  remove(bucket: Bucket, key: Uint8Array): void {
    this.#batch.remove(bucket, key);
    this.#bytesWritten += key.length;
  }

  /**
   * Adds a row of bucket `key`; called in ascending (main, sub) order. Copies `kv` unless it
   * `isLasting`.
   */
  putRevision(row: HistoryRow): void {
    this.#rows.append(row);
    const key = this.#rowKey(row);
    this.put(Bucket.key, key, row.kv);
    this.#rowBytesWritten += key.length + row.kv.length;
  }

  /**
   * Deletes a compacted row of bucket `key`. It stays visible in memory until its generation is
   * dropped, and on disk until the batch is committed.
   */
  removeRevision(row: RevisionKey): void {
    this.remove(Bucket.key, this.#rowKey(row));
  }

  /** A row of bucket `key` that is in memory: all unflushed rows are, and some that are on disk. */
  row(main: Revision, sub: number): HistoryRow | undefined {
    return this.#rows.find(main, sub);
  }

  /** All rows at or above this main revision are in memory; current + 1 if none is. */
  get memoryFrom(): Revision {
    return this.#rows.from;
  }

  /**
   * Rows in memory with main in [from, to], in order; `from` >= memoryFrom. Values are views of
   * memory that never changes; copy what outlives the turn, as a view keeps a whole slab alive.
   */
  rowsInMemory(from: Revision, to: Revision, part?: RowsPart): HistoryRow[] {
    return this.#rows.between(from, to, part);
  }

  /** Keeps flushed rows in memory for watchers, until `keptBytesMax` are written without a call. */
  noteHistoryRead(): void {
    this.#rows.noteHistoryRead();
  }

  /** Called after each applied entry: the batch includes all entries up to `index`. */
  setApplied(index: LogIndex, term: Term): void {
    assert(index > this.#appliedIndex, 'the applied index must increase');
    assert(term >= this.#appliedTerm, 'the applied term must not decrease');
    this.#appliedIndex = index;
    this.#appliedTerm = term;
  }

  /** Encoded JSON of the ConfState, when it changed. */
  setConfState(json: Uint8Array): void {
    this.put(Bucket.meta, MetaKey.confState, json);
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  /** consistent_index of the last batch known to be on disk. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** Operations in the generation being filled. */
  get operations(): number {
    return this.#batch.operations;
  }

  /** Operations since the start, flushed or not. */
  get operationsWritten(): number {
    return this.#operationsCut + this.operations;
  }

  /** Whether the operations since {@link operationsWritten} was `before` would fill a batch. */
  hasWrittenBatchSince(before: number): boolean {
    return this.operationsWritten - before >= this.#bounds.backendBatchLimit;
  }

  /** Operations of both generations. */
  get unflushedOperations(): number {
    return this.operations + (this.#committing?.operations ?? 0);
  }

  /** Bytes of keys and values in the generation being filled. */
  get bytes(): number {
    return this.#bytesWritten - this.#bytesCut;
  }

  /** Memory of the rows that are held here, flushed or not. */
  get bytesUsed(): number {
    return this.#rows.bytesUsed;
  }

  /** Bytes of keys and values written since the start, flushed or not. */
  get bytesWritten(): number {
    return this.#bytesWritten;
  }

  /** Bytes of keys and values written since the start that are known to be on disk. */
  get bytesFlushed(): number {
    return this.#bytesFlushed;
  }

  /** Bytes of the rows of bucket `key` written since the start, keys included. */
  get rowBytesWritten(): number {
    return this.#rowBytesWritten;
  }

  /** The generation being filled is at its bound: flush now, without waiting for the interval. */
  get isFull(): boolean {
    return (
      this.operations >= this.#bounds.backendBatchLimit || this.bytes >= this.#bounds.batchBytesMax
    );
  }

  get isCommitting(): boolean {
    return this.#committing !== undefined;
  }

  /** Whether the commit in flight has not started to write, since the WAL lacks its entries. */
  get isAwaitingWal(): boolean {
    return this.#isAwaitingWal;
  }

  /** Whether more than half of the way to {@link isBlocked} is used. */
  get isHalfBlocked(): boolean {
    return this.isCommitting && this.fill > 1 / 2;
  }

  /** The share of its bound that the generation being filled has reached. */
  get fill(): number {
    const { backendBatchLimit, batchBytesMax } = this.#bounds;
    return Math.max(this.operations / backendBatchLimit, this.bytes / batchBytesMax);
  }

  /** Both generations are at their bound: apply no entry until the commit in flight has ended. */
  get isBlocked(): boolean {
    return this.#committing !== undefined && this.isFull;
  }

  /**
   * Commits everything written so far; resolves when it is on disk. While a commit is in flight
   * further calls join the one that follows it. Rejects with BackendError: the member must stop.
   *
   * The batch is cut in a microtask. An entry is applied synchronously or under a {@link hold},
   * so a cut never falls inside one.
   */
  flush(): Promise<void> {
    this.#following ??= this.#commitFollowing();
    return this.#following;
  }

  /** Delays all flushes that have not cut their batch yet, while an entry is partially applied. */
  hold(): void {
    if (this.#held !== undefined) return;
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    this.#held = { released, release };
  }

  release(): void {
    this.#held?.release();
    this.#held = undefined;
  }

  /** Resolves at the next {@link release}; undefined if the buffer is not held. */
  get released(): Promise<void> | undefined {
    return this.#held?.released;
  }

  /**
   * Discards everything that is not already being committed, and makes all later flushes reject.
   * Used when an entry was partially applied: if that part reached the disk, a restart would apply
   * the entry again on top of it.
   */
  abandon(): void {
    this.#isAbandoned = true;
    this.release();
  }

  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  async #commitFollowing(): Promise<void> {
    await this.#inFlight;
    while (this.#held !== undefined) await this.#held.released;
    this.#inFlight = this.#following;
    this.#following = undefined;
    if (this.#isAbandoned) throw new BackendError('BACKEND_CLOSED', 'write buffer is closed');
    if (this.operations > 0 || this.#appliedIndex > this.#durableIndex) {
      const generation = this.#cut();
      // The batch is cut first: under load, the WAL may never catch up with the applied index.
      const synced = this.#untilSynced?.(generation.index);
      this.#isAwaitingWal = synced !== undefined;
      if (synced !== undefined) await synced;
      this.#isAwaitingWal = false;
      await generation.batch.commit();
      this.#markDurable(generation);
    }
    this.#inFlight = undefined;
  }

  /** Ends the generation being filled and begins the next. */
  #cut(): Generation {
    if (this.#appliedIndex > 0) {
      this.put(Bucket.meta, MetaKey.consistentIndex, u64BeBytes(BigInt(this.#appliedIndex)));
    }
    if (this.#appliedTerm > 0) {
      this.put(Bucket.meta, MetaKey.term, u64BeBytes(BigInt(this.#appliedTerm)));
    }
    this.#marker.mark(this);
    const bytesEnd = this.#bytesWritten;
    const generation = {
      batch: this.#batch,
      operations: this.operations,
      index: this.#appliedIndex,
      bytesEnd,
    };
    this.#committing = generation;
    this.#operationsCut += generation.operations;
    this.#batch = this.#backend.batch();
    this.#bytesCut = bytesEnd;
    this.#rows.cut();
    return generation;
  }

  #markDurable(generation: Generation): void {
    assert(this.#committing === generation, 'commits must not overlap');
    this.#committing = undefined;
    this.#durableIndex = generation.index;
    this.#bytesFlushed = generation.bytesEnd;
    this.#rows.markDurable();
  }

  #rowKey(row: RevisionKey): Uint8Array {
    const key = row.tombstone ? this.#tombstoneKey : this.#putKey;
    writeRevisionKey(key, row.main, row.sub);
    return key;
  }

  checkInvariants(): void {
    const committed = this.#committing?.index ?? this.#durableIndex;
    assert(this.#durableIndex <= committed, 'durable <= committing');
    assert(committed <= this.#appliedIndex, 'committing <= applied');
    const cut = this.#committing?.bytesEnd ?? this.#bytesFlushed;
    assert(
      cut === this.#bytesCut,
      'bytesCut must equal the bytes that are flushed or being committed',
    );
    assert(
      this.#committing === undefined || this.#inFlight !== undefined,
      'a generation that is being committed must have a commit in flight',
    );
    this.#rows.checkInvariants();
  }
}
