/** Runs ranges: at once when memory has everything, else in slices off the main thread. */
import type { Revision } from '../../base/ids.ts';
import type { Spool } from '../../base/spool.ts';
import { runInTurns, runSteps, type Steps } from '../../base/steps.ts';
import { cancelled, MvccError, type OrMvccError } from '../errors.ts';
import type { Caller } from '../ports.ts';
import type { RevisionState } from '../revision-state.ts';
import type { SliceRunner } from '../slice-runner.ts';
import type { StorePorts } from '../store-ports.ts';
import type { StoredValues } from '../stored-values.ts';
import type { TxnSlice } from '../txn/txn-slice.ts';
import type { PinnedState } from '../write-buffer.ts';
import type { RangeAnswer } from './range-answer.ts';
import { RangeBudget, type RangeTicket } from './range-budget.ts';
import { type RangeQuery, RangeScan, type RangeSources, SLICE_BYTES_MAX } from './range-scan.ts';
import { SHORT_RESPONSE_BYTES } from './row-pages.ts';

/** Rows of the first fetch of a range. Later ones grow as long as they stay small in bytes. */
const FETCH_ROWS_FIRST = 16;
/** Reads of a single key that may be in progress beyond the budget, so that no list delays them. */
const POINT_READS_AHEAD = 32;

/** A range that reads at most so many rows is a _page_. It does not wait for the memory of lists. */
export const PAGE_ROWS_MAX = 1024;
/** The part of the budget that is for pages. */
const PAGES_FRACTION = 1 / 4;

interface OpenRead {
  readonly scan: RangeScan;
  readonly query: RangeQuery;
  readonly pinned: PinnedState;
  readonly budget: RangeBudget;
  readonly ticket: RangeTicket;
}

export interface RangeReaderParts {
  readonly revisions: RevisionState;
  /** Bytes that unfinished ranges may hold together. */
  readonly bytesMax: number;
  readonly sliceKeysMax: number;
  readonly slices: SliceRunner;
}

/** At once if memory has everything, and the response need not wait. */
export type RangeResult = OrMvccError<RangeAnswer> | Promise<OrMvccError<RangeAnswer>>;

export class RangeReader {
  readonly #ports: StorePorts;
  readonly #values: StoredValues;
  readonly #sources: RangeSources;
  readonly #revisions: RevisionState;
  readonly #pages: RangeBudget;
  readonly #lists: RangeBudget;
  readonly #slices: SliceRunner;
  /** Reads that have yielded their turn and are not complete yet. */
  readonly #open = new Set<Pick<RangeQuery, 'revision'>>();
  #pointReads = 0;
  #isEnding = false;

  constructor(
    ports: StorePorts,
    values: StoredValues,
    { revisions, bytesMax, sliceKeysMax, slices }: RangeReaderParts,
  ) {
    this.#ports = ports;
    this.#values = values;
    this.#sources = { index: ports.index, values, revisions, sliceKeysMax };
    this.#revisions = revisions;
    this.#pages = new RangeBudget(PAGES_FRACTION * bytesMax);
    this.#lists = new RangeBudget((1 - PAGES_FRACTION) * bytesMax);
    this.#slices = slices;
  }

  /** A spool for the response to `caller`, if it may have one. */
  spoolFor(caller: Caller | undefined): Spool | undefined {
    return caller === undefined || caller.readsRows === true
      ? undefined
      : this.#ports.responses?.spool?.();
  }

  /** Reads the state of this turn. Rejects with BackendError when the disk fails. */
  read(query: RangeQuery): RangeResult {
    const scan = new RangeScan(this.#sources, query);
    scan.collect(this.#ports.buffer, true);
    const isReady = scan.isDone && query.spool?.hasFile !== true && !this.#mustWait(scan, query);
    if (isReady) return runSteps(scan.respond());
    const isPoint = query.request.rangeEnd.length === 0;
    const budget = isPoint || scan.rowsMax <= PAGE_ROWS_MAX ? this.#pages : this.#lists;
    const ticket = budget.enter();
    if (ticket === undefined) {
      return new MvccError(
        'MVCC_TOO_MANY_READS',
        'too many range requests are waiting for the disk',
      );
    }
    if (isPoint && this.#pointReads < POINT_READS_AHEAD) {
      this.#pointReads++;
      return this.#readOn(scan, query, { budget, ticket }).finally(() => this.#pointReads--);
    }
    const isCostlyWait = this.#slices.isLong && scan.bytesHeld >= SLICE_BYTES_MAX;
    if (budget.hasRoom && !isCostlyWait) return this.#readOn(scan, query, { budget, ticket });
    // A range must not hold memory during a long wait, so this one starts from scratch after it.
    return this.#readOn(new RangeScan(this.#sources, query), query, { budget, ticket });
  }

  /**
   * Reads a range for apply, in the slices of its txn; blocks on each value that is not in memory.
   * Nothing is pinned: no write or new compaction comes between the slices.
   */
  *readInSlices(query: RangeQuery, slice: TxnSlice): Steps<RangeAnswer> {
    // A txn reads its own writes, so the index is never ahead of it.
    const revisions = { ...this.#revisions, isIndexAhead: false };
    const scan = new RangeScan({ ...this.#sources, revisions }, query);
    for (;;) {
      scan.collect(this.#ports.buffer, true);
      const fetched: Uint8Array[] = [];
      for (const at of scan.misses) {
        if (slice.isFull) yield* slice.pause();
        const row = this.#values.fromDisk(at);
        slice.add(1, row.length);
        fetched.push(row);
      }
      scan.settle(fetched);
      if (scan.isDone) break;
      scan.offerRows();
      yield* slice.pause();
    }
    const answer = yield* slice.run(scan.respond());
    slice.add(answer.count, scan.bytes);
    return answer;
  }

  /**
   * Runs `reads`, which may begin ranges at `revision` or above even after a compaction has passed
   * it. They share the turns with other ranges by awaiting `nextSlice`.
   */
  async keepReadable<Result>(
    revision: Revision,
    reads: (nextSlice: () => Promise<void>) => Promise<Result>,
  ): Promise<Result> {
    const held = { revision };
    this.#open.add(held);
    try {
      return await reads(this.#slices.join());
    } finally {
      this.#open.delete(held);
    }
  }

  get bytesHeld(): number {
    return this.#pages.bytes + this.#lists.bytes;
  }

  /** Whether a range that reads below `floor` is in progress. Once none is, none can begin. */
  hasReadBelow(floor: Revision): boolean {
    for (const { revision } of this.#open) if (revision < floor) return true;
    return false;
  }

  /** Resolves when no range is going on. */
  async ended(): Promise<void> {
    this.#isEnding = true;
    while (this.#open.size > 0) await this.#ports.yieldTurn();
  }

  async #readOn(
    scan: RangeScan,
    query: RangeQuery,
    { budget, ticket }: Pick<OpenRead, 'budget' | 'ticket'>,
  ): Promise<OrMvccError<RangeAnswer>> {
    this.#open.add(query);
    const pinned = this.#ports.buffer.pin();
    const nextSlice = this.#slices.join();
    const read = { scan, query, pinned, budget, ticket };
    budget.hold(ticket, scan.bytesHeld);
    try {
      if (scan.misses.length > 0) await this.#fetchMisses(read);
      while (!scan.isDone && !isCancelled(query)) {
        scan.offerRows();
        if (query.spool?.written !== undefined) await query.spool.written;
        await budget.reserve(ticket, scan.bytesHeld + SLICE_BYTES_MAX);
        if (isCancelled(query)) break;
        await nextSlice();
        const { current, isIndexAhead } = this.#revisions;
        scan.collect(pinned, current === query.current && isIndexAhead !== true);
        if (scan.misses.length > 0) await this.#fetchMisses(read);
        else budget.hold(ticket, scan.bytesHeld);
      }
      if (isCancelled(query)) return cancelled();
      const answer = await runInTurns(scan.respond(), nextSlice);
      // It keeps its ticket meanwhile, so that further ranges wait too.
      if (query.spool?.written !== undefined) await query.spool.written;
      if (this.#mustWait(scan, query)) {
        const isAbandoned = (): boolean => isCancelled(query) || this.#isEnding;
        await this.#ports.responses?.wait(scan.bytesHeld, isAbandoned);
      }
      return answer;
    } finally {
      closeUnwantedSpool(query);
      budget.leave(ticket);
      this.#open.delete(query);
      await pinned.close();
    }
  }

  /** Whether the response is long, and the client buffers have no room for it. */
  #mustWait(scan: RangeScan, { caller }: RangeQuery): boolean {
    const isPaced = scan.bytesHeld > SHORT_RESPONSE_BYTES && caller !== undefined;
    return isPaced && this.#ports.responses?.hasRoomFor(scan.bytesHeld) === false;
  }

  /**
   * Fetches in steps that grow while they stay small, since nobody knows how long values are. Leaves
   * the slice unsettled if the caller is cancelled.
   */
  async #fetchMisses({ scan, query, pinned, budget, ticket }: OpenRead): Promise<void> {
    const fetched: Uint8Array[] = [];
    let bytes = 0;
    // The first fetch was let in before; a range that has just begun must count at once.
    budget.hold(ticket, scan.bytesHeld + SLICE_BYTES_MAX);
    for (let rowsMax = FETCH_ROWS_FIRST; fetched.length < scan.misses.length; ) {
      if (bytes > 0) await budget.reserve(ticket, scan.bytesHeld + bytes + SLICE_BYTES_MAX);
      if (isCancelled(query)) return;
      const wanted = scan.misses.slice(fetched.length, fetched.length + rowsMax);
      const step = await this.#values.fromBackend(wanted, pinned.view);
      let stepBytes = 0;
      for (const row of step) {
        stepBytes += row.length;
        fetched.push(row);
      }
      bytes += stepBytes;
      if (stepBytes < SLICE_BYTES_MAX / 4) rowsMax *= 2;
    }
    scan.settle(fetched);
    budget.hold(ticket, scan.bytesHeld);
  }

  checkInvariants(): void {
    this.#pages.checkInvariants();
    this.#lists.checkInvariants();
  }
}

function isCancelled({ caller }: RangeQuery): boolean {
  return caller?.cancelled === true;
}

function closeUnwantedSpool(query: RangeQuery): void {
  if (isCancelled(query)) query.spool?.close();
}
