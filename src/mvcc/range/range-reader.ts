/** Runs ranges: at once when memory has everything, else in slices off the main thread. */
import type { Revision } from '../../base/ids.ts';
import { runInTurns, runSteps, type Steps } from '../../base/steps.ts';
import { MvccError, type OrMvccError } from '../errors.ts';
import type { RevisionState } from '../revision-state.ts';
import type { StorePorts } from '../store-ports.ts';
import type { StoredValues } from '../stored-values.ts';
import type { TxnSlice } from '../txn/txn-slice.ts';
import type { PinnedState } from '../write-buffer.ts';
import type { RangeAnswer } from './range-answer.ts';
import { RangeBudget, type RangeTicket } from './range-budget.ts';
import { type RangeQuery, RangeScan, type RangeSources, SLICE_BYTES_MAX } from './range-scan.ts';
import { SliceQueue } from './slice-queue.ts';

/** Rows of the first fetch of a range. Later ones grow as long as they stay small in bytes. */
const FETCH_ROWS_FIRST = 16;
/** Reads of a single key that may be in progress beyond the budget, so that no list delays them. */
const POINT_READS_AHEAD = 32;

export interface RangeReaderParts {
  readonly revisions: RevisionState;
  /** Bytes that unfinished ranges may hold together. */
  readonly bytesMax: number;
  readonly sliceKeysMax: number;
}

export class RangeReader {
  readonly #ports: StorePorts;
  readonly #values: StoredValues;
  readonly #sources: RangeSources;
  readonly #revisions: RevisionState;
  readonly #budget: RangeBudget;
  readonly #slices: SliceQueue;
  /** Reads that have yielded their turn and are not complete yet. */
  readonly #open = new Set<Pick<RangeQuery, 'revision'>>();
  #pointReads = 0;

  constructor(
    ports: StorePorts,
    values: StoredValues,
    { revisions, bytesMax, sliceKeysMax }: RangeReaderParts,
  ) {
    this.#ports = ports;
    this.#values = values;
    this.#sources = { index: ports.index, values, revisions, sliceKeysMax };
    this.#revisions = revisions;
    this.#budget = new RangeBudget(bytesMax);
    this.#slices = new SliceQueue(ports);
  }

  /** Reads the state of this turn. Rejects with BackendError when the disk fails. */
  read(query: RangeQuery): OrMvccError<RangeAnswer> | Promise<RangeAnswer> {
    const scan = new RangeScan(this.#sources, query);
    scan.collect(this.#ports.buffer, true);
    if (scan.isDone) return runSteps(scan.respond());
    const ticket = this.#budget.enter();
    if (ticket === undefined) {
      return new MvccError(
        'MVCC_TOO_MANY_READS',
        'too many range requests are waiting for the disk',
      );
    }
    if (query.request.rangeEnd.length === 0 && this.#pointReads < POINT_READS_AHEAD) {
      this.#pointReads++;
      return this.#readOn(scan, query, ticket).finally(() => this.#pointReads--);
    }
    const isCostlyWait = this.#slices.isLong && scan.bytesHeld >= SLICE_BYTES_MAX;
    if (this.#budget.hasRoom && !isCostlyWait) return this.#readOn(scan, query, ticket);
    // A range must not hold memory during a long wait, so this one starts from scratch after it.
    return this.#readOn(new RangeScan(this.#sources, query), query, ticket);
  }

  /** Reads a single key within this turn, for apply: blocks if its value is not in memory. */
  readNow(query: RangeQuery): RangeAnswer {
    const scan = new RangeScan(this.#sources, query);
    scan.collect(this.#ports.buffer, true);
    scan.settle(scan.misses.map((at) => this.#values.fromDisk(at)));
    return runSteps(scan.respond());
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
      yield* slice.pause();
    }
    const answer = yield* slice.run(scan.respond());
    slice.add(answer.count, scan.bytesHeld);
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
    return this.#budget.bytes;
  }

  /** Whether a range that reads below `floor` is in progress. Once none is, none can begin. */
  hasReadBelow(floor: Revision): boolean {
    for (const { revision } of this.#open) if (revision < floor) return true;
    return false;
  }

  /** Resolves when no range is going on. */
  async ended(): Promise<void> {
    while (this.#open.size > 0) await this.#ports.yieldTurn();
  }

  async #readOn(scan: RangeScan, query: RangeQuery, ticket: RangeTicket): Promise<RangeAnswer> {
    this.#open.add(query);
    const pinned = this.#ports.buffer.pin();
    const nextSlice = this.#slices.join();
    try {
      if (scan.misses.length > 0) await this.#fetchMisses(scan, pinned, ticket);
      while (!scan.isDone) {
        await this.#budget.reserve(ticket, scan.bytesHeld + SLICE_BYTES_MAX);
        await nextSlice();
        const { current, isIndexAhead } = this.#revisions;
        scan.collect(pinned, current === query.current && isIndexAhead !== true);
        if (scan.misses.length > 0) await this.#fetchMisses(scan, pinned, ticket);
        else this.#budget.hold(ticket, scan.bytesHeld);
      }
      return await runInTurns(scan.respond(), nextSlice);
    } finally {
      this.#budget.leave(ticket);
      this.#open.delete(query);
      await pinned.close();
    }
  }

  /** Fetches in steps that grow while they stay small, since nobody knows how long values are. */
  async #fetchMisses(scan: RangeScan, pinned: PinnedState, ticket: RangeTicket): Promise<void> {
    const fetched: Uint8Array[] = [];
    let bytes = 0;
    // The first fetch was let in before; a range that has just begun must count at once.
    this.#budget.hold(ticket, scan.bytesHeld + SLICE_BYTES_MAX);
    for (let rowsMax = FETCH_ROWS_FIRST; fetched.length < scan.misses.length; ) {
      if (bytes > 0) {
        await this.#budget.reserve(ticket, scan.bytesHeld + bytes + SLICE_BYTES_MAX);
      }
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
    this.#budget.hold(ticket, scan.bytesHeld);
  }

  checkInvariants(): void {
    this.#budget.checkInvariants();
  }
}
