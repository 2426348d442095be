/**
 * The multi-version key-value store, which all members keep identical by applying the same entries
 * in order. Writes run during apply, within one turn unless they cover many keys. Reads run at any
 * time, each at one revision. Unless a write `isAwaited` by a client of this member, its response
 * omits range results and previous values.
 *
 * An invalid request returns an {@link MvccError}. Only a disk failure or a bug throws or rejects, and
 * either is fatal. Apply reports that for a write; other work reports it itself (`StoreWork`).
 */

import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import { BackendError, type BackendRow, Bucket, type GarbageScope } from '../base/ports/backend.ts';
import type { Steps } from '../base/steps.ts';
import {
  type CompactionRequest,
  CompactionResponse,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  ResponseHeader,
  type TxnRequest,
  type TxnResponse,
} from '../pb/index.ts';
import { MetaKey } from './backend/meta.ts';
import { revisionKey } from './backend/revision-key.ts';
import { Compactor } from './compactor.ts';
import { Defragmenter } from './defragmenter.ts';
import { MvccError, type OrMvccError } from './errors.ts';
import { Hashes, type LocalHash, type StoreHash } from './hash/hashes.ts';
import { HistoryReader, type ValueLookup } from './history-reader.ts';
import { KeyBrowser } from './key-browser.ts';
import { type KeySpan, NO_SLOT } from './key-index.ts';
import { Pauses } from './pauses.ts';
import type { Caller, History } from './ports.ts';
import type { RangePart } from './range/range-query.ts';
import { RangeReader, type RangeResult } from './range/range-reader.ts';
import { SHORT_RESPONSE_BYTES } from './range/row-pages.ts';
import { type RestoredState, restoreState, type StoreStart } from './restore.ts';
import {
  COMPACT_NONE,
  checkReadable,
  checkRevisionState,
  type RevisionState,
} from './revision-state.ts';
import type { SharedRowsWriter } from './shared-rows.ts';
import { SliceRunner } from './slice-runner.ts';
import { SLICE_BYTES_MAX } from './slice-size.ts';
import { StoreCounters } from './store-counters.ts';
import type { StoreOptions, StorePorts, StoreTask } from './store-ports.ts';
import { StoreWork } from './store-work.ts';
import { StoredValues } from './stored-values.ts';
import { type NamedKeys, PreviousValues } from './txn/previous-values.ts';
import { SlicedTxn } from './txn/sliced-txn.ts';
import { TxnExecutor } from './txn/txn-executor.ts';
import { isReadTxn } from './txn/txn-request.ts';
import { oldestRevision, TxnScan } from './txn/txn-scan.ts';
import { MISS, WriteTxn } from './txn/write-txn.ts';
import { type UsageScope, type VisitUsage, walkUsage } from './usage/key-usage.ts';
import { PrefixCounts } from './usage/prefix-counts.ts';
import { type VerifiedRows, verifyRows } from './verify-rows.ts';

export class Store implements History {
  readonly counters: StoreCounters;
  readonly browser: KeyBrowser;
  readonly prefixes: PrefixCounts;
  readonly ranges: RangeReader;
  readonly executor: TxnExecutor;
  readonly compactor: Compactor;
  readonly cache: StorePorts['values'];
  readonly #previous: PreviousValues;
  readonly #ports: StorePorts;
  readonly #revisions: RevisionState;
  readonly #values: StoredValues;
  readonly #slices: SliceRunner;
  readonly #history: HistoryReader;
  readonly #hashes: Hashes;
  readonly #defragmenter: Defragmenter;
  readonly #pauses: Pauses;
  readonly #sliceKeysMax: number;
  /** A store that is closed has been replaced, or its member has halted: its failures do no harm. */
  readonly #work = new StoreWork((error) =>
    this.#isClosed ? undefined : this.#ports.fatal(error),
  );
  readonly #restoredBytes: number;
  #shared: SharedRowsWriter | undefined;
  #isClosed = false;

  private constructor(options: StoreOptions, given: StorePorts, restored: RestoredState) {
    const slices = new SliceRunner(() => given.yieldTurn());
    this.#pauses = new Pauses(() => given.compactionPause());
    const ports = { ...given, yieldTurn: slices.yieldTurn, compactionPause: this.#pauses.take };
    const { rowBytes, ...revisions } = restored;
    this.#ports = ports;
    this.browser = new KeyBrowser(ports);
    this.prefixes = new PrefixCounts(ports.index);
    this.cache = ports.values;
    this.counters = ports.counters ?? new StoreCounters();
    this.#revisions = revisions;
    this.#restoredBytes = rowBytes;
    this.#sliceKeysMax = options.sliceKeysMax;
    this.#values = new StoredValues(ports);
    this.ranges = new RangeReader(ports, this.#values, {
      revisions,
      slices,
      sliceKeysMax: options.sliceKeysMax,
    });
    const previous = (this.#previous = new PreviousValues(ports, this.#values, revisions));
    this.executor = new TxnExecutor({
      previous,
      index: ports.index,
      leases: ports.leases,
      ranges: this.ranges,
      revisions,
      counters: this.counters,
    });
    this.#slices = slices;
    this.#history = new HistoryReader(ports, this.#values, revisions);
    this.#hashes = new Hashes(ports, revisions, () => this.compactor);
    this.#defragmenter = new Defragmenter(ports, revisions);
    this.compactor = new Compactor(
      {
        batchLimit: options.compactionBatchLimit,
        sliceKeysMax: options.sliceKeysMax,
        rowBytes: () => this.rowBytes,
        hasReadBelow: (compactRev) =>
          [this.ranges, this.#hashes].some((one) => one.hasReadBelow(compactRev)),
      },
      ports,
      this.#hashes,
    );
  }

  /**
   * Restores the store from an open backend. The index and cache must be empty, and the lessor
   * already restored. A compaction that a crash interrupted resumes in the background. Rejects with
   * BACKEND_CORRUPT if rows are corrupt or missing.
   */
  static async restore(
    options: StoreOptions,
    ports: StorePorts,
    start: StoreStart,
  ): Promise<Store> {
    const restored = await restoreState(ports, start.meta, start.onProgress);
    const store = new Store(options, ports, restored);
    const { scheduledCompactRev: scheduled, finishedCompactRev } = start.meta;
    const finished = finishedCompactRev ?? COMPACT_NONE;
    if (scheduled !== undefined && scheduled > finished) {
      store.compactor.resume({ compactRev: scheduled, prevCompactRev: finished });
    }
    return store;
  }

  /** Main revision of the last write; 1 when there was none. */
  get currentRevision(): Revision {
    return this.#revisions.current;
  }

  get tasks(): StoreTask[] {
    return [this.compactor.task, this.#defragmenter.task].filter((task) => task !== undefined);
  }

  /** Number of live keys. */
  get keyCount(): number {
    return this.#ports.index.liveKeys;
  }

  /** See `KeyIndex.liveDigest`. */
  get keyDigest(): number {
    return this.#ports.index.liveDigest;
  }

  /** Lowest revision that can be read; -1 before the first compaction. */
  get compactRevision(): Revision {
    return this.#revisions.compact;
  }

  /**
   * Serves a validated range as of this call: synchronously if all rows are in memory, else in
   * slices. The header has only its revision set, to the current revision rather than the requested
   * one. With `part`, returns only the first rows; the request must then be in key order and
   * unfiltered.
   */
  range(request: RangeRequest, part?: RangePart, caller?: Caller): RangeResult {
    if (this.#isClosed) return closed();
    this.counters.ranges++;
    const { current } = this.#revisions;
    const error =
      request.revision > 0 ? checkReadable(request.revision, this.#revisions) : undefined;
    if (error !== undefined) return error;
    const revision = request.revision > 0 ? request.revision : current;
    const spool = this.ranges.spoolFor(caller);
    return this.#work.run(() =>
      this.ranges.read({ request, revision, current, part, caller, spool }),
    );
  }

  /**
   * Serves a validated read-only txn (see `isReadTxn`) at a single revision, the current one. Waits
   * for a suspended write first.
   */
  readTxn(
    request: TxnRequest,
    caller?: Caller,
  ): OrMvccError<TxnResponse> | Promise<OrMvccError<TxnResponse>> {
    assert(isReadTxn(request), 'the txn must be read-only');
    if (this.#isClosed) return closed();
    if (this.#revisions.isIndexAhead === true) {
      // If the buffer is not held, the suspended write was abandoned.
      return this.#ports.buffer.released?.then(() => this.readTxn(request, caller)) ?? closed();
    }
    const revision = oldestRevision(request, this.#revisions);
    const reading = { revision, caller, spool: this.ranges.spoolFor(caller) };
    return this.#work.run(() =>
      this.ranges.serve(reading, () => new TxnScan(this.executor, request, reading)),
    );
  }

  /** Keeps `rows` in sync with this store from now on, for other threads to read. */
  shareRows(rows: SharedRowsWriter): void {
    this.#shared = rows;
    rows.reset(this.#revisions.current);
  }

  /**
   * The lent KeyValue of `key` at the current revision; empty if the key does not exist. Undefined if
   * the row is a miss or long, for which the caller must use `range`.
   */
  cachedRow(key: Uint8Array): Uint8Array | undefined {
    if (this.#isClosed || this.#revisions.isIndexAhead === true) return undefined;
    this.#slices.shortCalls++;
    const { index } = this.#ports;
    const slot = index.find(key);
    const put = slot === NO_SLOT ? undefined : this.#values.putAt(slot, Infinity);
    if (put === undefined) return EMPTY_BYTES;
    return index.rowBytes(slot) > SHORT_RESPONSE_BYTES ? undefined : this.#values.inMemory(put);
  }

  has(key: Uint8Array): boolean {
    return this.browser.rowBytes(key) > 0;
  }

  /** Adds a key to the shared rows, if it does not exist or its value is cached. */
  shareRow(key: Uint8Array): void {
    if (this.#isClosed || this.#revisions.isIndexAhead === true) return;
    const { index, values } = this.#ports;
    const slot = index.find(key);
    const row = slot !== NO_SLOT && index.isLive(slot) ? values.view(slot) : EMPTY_BYTES;
    if (row === undefined) return;
    this.#work.run(() => {
      this.#shared?.set(key, row);
      this.#shared?.commit(this.#revisions.current);
    });
  }

  /** See {@link PreviousValues.prefetch}. Rejects with BackendError. */
  prefetch(keys: Iterable<NamedKeys>): Promise<void> | undefined {
    return this.#work.track(this.#previous.prefetch(keys));
  }

  /** To be awaited between the steps of a write, which otherwise block. Rejects with BackendError. */
  fetchWanted(): Promise<unknown> | undefined {
    return this.#work.track(this.#values.fetchWanted());
  }

  /** Whether a range, a write or a watcher waits for values from the disk. */
  get isFetching(): boolean {
    return this.#values.fetches > 0;
  }

  /**
   * Applies a validated put: at once, unless it has to fetch the previous value. header.revision is the
   * new revision.
   */
  put(request: PutRequest, isAwaited = true): OrMvccError<PutResponse> | Steps<PutResponse> {
    const error = this.executor.checkPut(request);
    if (error !== undefined) return error;
    const txn = this.#begin(isAwaited);
    const response = this.executor.put(request, txn);
    if (response === MISS)
      return new SlicedTxn(this.executor, txn, this.#sliceKeysMax).put(request);
    this.counters.end();
    txn.commit();
    return response;
  }

  /**
   * Applies a validated delete. If no key matches, the revision does not advance. No other write
   * may start before the last step.
   */
  *deleteRange(request: DeleteRangeRequest, isAwaited = true): Steps<DeleteRangeResponse> {
    return yield* this.#beginSliced(isAwaited).deleteRange(request);
  }

  /**
   * Applies a validated txn: evaluates the compares, checks the chosen path for errors, then
   * writes. No other write may start before the last step. `hidden` changes only the response.
   */
  txn(request: TxnRequest, isAwaited = true, hidden?: KeySpan): Steps<OrMvccError<TxnResponse>> {
    return this.#beginSliced(isAwaited).txn(request, hidden);
  }

  /**
   * Deletes those of `keys` that exist, in byte order, as one revision: for the revocation of a
   * lease. Returns how many were deleted. No other write may begin before the last step.
   */
  *deleteKeys(keys: Iterable<Uint8Array>): Steps<number> {
    return yield* this.#beginSliced(false).deleteKeys(keys);
  }

  #beginSliced(isAwaited: boolean): SlicedTxn {
    return new SlicedTxn(this.executor, this.#begin(isAwaited), this.#sliceKeysMax);
  }

  #begin(isAwaited: boolean): WriteTxn {
    assert(!this.#isClosed, 'the store must be open');
    assert(this.#revisions.isIndexAhead !== true, 'write txns must not overlap');
    this.#slices.shortCalls++;
    this.counters.begin();
    const txn = new WriteTxn(this.#ports, this.#previous, this.#revisions, this.#shared);
    txn.isAwaited = isAwaited;
    return txn;
  }

  /**
   * Applies a compaction: the compact revision advances now, and history is removed in the
   * background. For `physical`, the caller then awaits `compactionsSettled`, even after
   * MVCC_COMPACTED, as in etcd.
   */
  compact({ revision }: CompactionRequest): OrMvccError<CompactionResponse> {
    assert(!this.#isClosed, 'the store must be open');
    const { current, compact } = this.#revisions;
    if (revision <= compact) {
      return new MvccError('MVCC_COMPACTED', `compacted at ${compact} already`);
    }
    const error = checkReadable(revision, this.#revisions);
    if (error !== undefined) return error;
    this.#revisions.compact = revision;
    this.#ports.buffer.put(Bucket.meta, MetaKey.scheduledCompactRev, revisionKey(revision, 0));
    this.#ports.sink.compacted(revision);
    this.compactor.enqueue({ compactRev: revision, prevCompactRev: compact });
    return CompactionResponse.create({ header: ResponseHeader.create({ revision: current }) });
  }

  /**
   * Resolves when all compactions so far have finished and are on disk. Rejects with MVCC_CLOSED if
   * the store closes first, or with BackendError if the flush fails.
   */
  compactionsSettled(): Promise<void> {
    return this.compactor.settled();
  }

  /**
   * etcd's HashKV: the hash of bucket `key` as of `revision` (0: the current one), in the
   * background. Returns MVCC_COMPACTED and MVCC_FUTURE_REVISION as a range does.
   */
  hashKv(revision: Revision, caller?: Caller): Promise<OrMvccError<StoreHash>> {
    return this.#work.run(() => this.#hashes.atRevision(revision, caller));
  }

  /** Like {@link hashKv}, but reads every row, and uses no hash or CRC that a restart would lose. */
  scanHashKv(revision: Revision): Promise<OrMvccError<StoreHash>> {
    return this.#work.run(() => this.#hashes.byScan(revision));
  }

  /** The hashes of the most recent finished compactions, by ascending revision. */
  get compactionHashes(): readonly LocalHash[] {
    return this.#hashes.compactionHashes;
  }

  /** The hash of all replicated state, in the background. Applied writes are flushed before. */
  hashState(caller?: Caller): Promise<OrMvccError<number>> {
    return this.#work.run(() => this.#hashes.ofState(caller));
  }

  /**
   * Reclaims the disk space of removed rows while the store keeps serving. See `Defragmenter.run`.
   */
  defragment(scope?: GarbageScope): Promise<void> {
    return this.#work.run(() => this.#defragmenter.run(scope));
  }

  /** Visits the usage of keys, and delays no compaction (USAGE-I3). False if closed or cancelled first. */
  walkUsage(visit: VisitUsage, given: Partial<UsageScope> = {}, caller?: Caller): Promise<boolean> {
    const scope = { prefix: EMPTY_BYTES, ...given, revision: this.#revisions.current };
    const steps = walkUsage(this.#ports.index, scope, visit, caller?.hidden?.start);
    return this.ranges.keepReadable(Infinity, async () => {
      for (; !this.#isClosed && caller?.cancelled !== true; await this.#ports.yieldTurn()) {
        scope.revision = Math.max(scope.revision, this.#revisions.compact);
        if (steps.next().done === true) return true;
      }
      return false;
    });
  }

  /**
   * Visits `keys` in slices. They may be read lazily from the slots of keys that are live in this
   * turn: no compaction frees those until the visit ends. `visit` must copy a key to keep it.
   */
  visitKeys(keys: Iterable<Uint8Array>, visit: (key: Uint8Array) => void): Promise<void> {
    return this.ranges.keepReadable(this.#revisions.current, async (nextSlice) => {
      let [count, bytes] = [0, 0];
      for (const key of keys) {
        visit(key);
        bytes += key.length;
        if (++count < this.#sliceKeysMax && bytes < SLICE_BYTES_MAX) continue;
        [count, bytes] = [0, 0];
        await nextSlice();
      }
    });
  }

  /**
   * Runs the steps of a long read, sharing the turns with ranges. Resolves to undefined if its caller
   * is cancelled before the last one.
   */
  readInSlices<Result>(steps: Steps<Result>, caller: Caller): Promise<Result | undefined> {
    return this.ranges.keepReadable(Infinity, async (nextSlice) => {
      for (; !caller.cancelled; await nextSlice()) {
        const step = steps.next();
        if (step.done === true) return step.value;
      }
      return undefined;
    });
  }

  /** One step of a scrub; see `verifyRows`. */
  async verifyRows(
    from: Uint8Array,
    last: Revision,
    visit?: (row: BackendRow) => void,
  ): Promise<VerifiedRows | undefined> {
    if (this.#isClosed) throw new BackendError('BACKEND_CLOSED', 'the store is closing');
    return this.#work.track(verifyRows(this.#ports.backend, from, last, visit));
  }

  /** Memory usage by component. */
  get memoryBytes(): Readonly<Record<'index' | 'valueCache' | 'writeBuffer', number>> {
    const { index, values, buffer } = this.#ports;
    return { index: index.bytesUsed, valueCache: values.bytesUsed, writeBuffer: buffer.bytesUsed };
  }

  /** Bytes of the rows of bucket `key`, keys included, without those compactions have removed. */
  get rowBytes(): number {
    return this.#restoredBytes + this.#ports.buffer.rowBytesWritten - this.compactor.removedBytes;
  }

  /** The number of revisions in the key index. */
  get rowCount(): number {
    return this.#ports.index.heldRevisions;
  }

  unchangedUntil(keys: Uint8Array | KeySpan, from: Revision): Revision {
    return this.#history.unchangedUntil(keys, from);
  }

  changes(from: Revision, to: Revision, bytesMax: number, sub = 0): ReturnType<History['changes']> {
    return this.#work.runTracked(() => this.#history.changes({ main: from, sub }, to, bytesMax));
  }

  valuesAt(
    lookups: readonly ValueLookup[],
    bytesMax: number = Infinity,
  ): ReturnType<History['valuesAt']> {
    return this.#work.runTracked(() => this.#history.valuesAt(lookups, bytesMax));
  }

  yieldTurn(): Promise<void> {
    return this.#ports.yieldTurn();
  }

  /**
   * Rejects further reads with MVCC_CLOSED, and stops a compaction after its current slice.
   * Resolves when no work is in progress any more, so that the backend can be closed.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#pauses.endAll();
    await Promise.all([
      this.compactor.close(),
      this.ranges.ended(),
      this.#hashes.close(),
      this.#defragmenter.close(),
      this.#work.settled(),
    ]);
  }

  checkInvariants(): void {
    checkRevisionState(this.#revisions);
    for (const part of [this.ranges, this.compactor, this.#hashes]) part.checkInvariants();
    for (const part of [this.#ports.index, this.cache, this.#ports.buffer]) part.checkInvariants();
  }
}

const closed = (): MvccError => new MvccError('MVCC_CLOSED', 'the store is closing');
