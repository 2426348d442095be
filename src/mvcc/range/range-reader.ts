/** Serves ranges and read-only txns: synchronously if they fit into one slice without a miss. */
import type { Revision } from '../../base/ids.ts';
import type { Spool } from '../../base/spool.ts';
import { cancelled, MvccError, type OrMvccError } from '../errors.ts';
import type { KeySpan } from '../key-index.ts';
import type { Caller } from '../ports.ts';
import { type ResponseRoom, unlimitedRoom } from '../response-room.ts';
import type { RevisionState } from '../revision-state.ts';
import type { SliceRunner } from '../slice-runner.ts';
import { SLICE_BYTES_MAX } from '../slice-size.ts';
import type { StorePorts } from '../store-ports.ts';
import type { StoredValues } from '../stored-values.ts';
import { EarlyRows, type EarlyRowsPorts } from './early-rows.ts';
import { lookupWithout } from './key-lookup.ts';
import type { RangeBudget, RangeTicket } from './range-budget.ts';
import type { RangeQuery, RangeSources } from './range-query.ts';
import type { EncodedRangeResponse } from './range-response.ts';
import { RangeScan } from './range-scan.ts';
import { SHORT_RESPONSE_BYTES } from './row-pages.ts';
import { RowSlice } from './row-slice.ts';
import type { Scan, ScanPart } from './scan.ts';

/**
 * Concurrent single-key reads allowed beyond the budget, so that large ranges do not delay them.
 */
const POINT_READS_AHEAD = 32;
/** A large value counts towards `POINT_READS_AHEAD` once per this many bytes. */
const POINT_READ_BYTES = 128 * 1024;

/**
 * A range of at most this many rows is a _page_. Pages have a budget separate from larger lists.
 */
export const PAGE_ROWS_MAX = 1024;

/** `revision` is the oldest that is read. */
type Reading = Pick<RangeQuery, 'revision' | 'caller' | 'spool'>;

/** A scan, and its current slice. */
interface Progress<T> {
  readonly scan: Scan<T>;
  readonly slice: RowSlice;
}

export interface RangeReaderParts {
  readonly revisions: RevisionState;
  readonly sliceKeysMax: number;
  readonly slices: SliceRunner;
}

/** Synchronous if all rows are in memory and there is no backpressure. */
export type RangeResult =
  OrMvccError<EncodedRangeResponse> | Promise<OrMvccError<EncodedRangeResponse>>;

export class RangeReader {
  readonly #ports: StorePorts;
  readonly sources: RangeSources;
  readonly #room: ResponseRoom;
  readonly #slices: SliceRunner;
  /** Reads that have yielded their turn and are not complete yet. */
  readonly #open = new Set<Pick<RangeQuery, 'revision'>>();
  #pointReads = 0;
  /** The callers of {@link ended} that wait. */
  readonly #onIdle: (() => void)[] = [];
  #isEnding = false;

  constructor(
    ports: StorePorts,
    values: StoredValues,
    { revisions, sliceKeysMax, slices }: RangeReaderParts,
  ) {
    const { index, leases } = ports;
    this.#ports = ports;
    this.sources = { index, lookup: index, leases, values, revisions, sliceKeysMax };
    this.#room = ports.responses ?? unlimitedRoom();
    this.#slices = slices;
  }

  sourcesWithout(hidden: KeySpan | undefined): RangeSources {
    const { sources } = this;
    if (hidden === undefined) return sources;
    return { ...sources, lookup: lookupWithout(sources.index, hidden) };
  }

  /** A spool for the response to `caller`; undefined if the response must stay in memory. */
  spoolFor(caller: Caller | undefined, isForWrite: boolean = false): Spool | undefined {
    return caller === undefined || caller.readsRows === true
      ? undefined
      : this.#room.spool(isForWrite);
  }

  /** Reads the store as of this call. Rejects with BackendError if the disk fails. */
  read(query: RangeQuery): RangeResult {
    return this.serve(query, () => new RangeScan(this.sourcesWithout(query.caller?.hidden), query));
  }

  /** Runs the scan of one request, with one ticket if it has to wait. Compactions then spare its revision. */
  serve<T>(query: Reading, createScan: () => Scan<T>): OrMvccError<T> | Promise<OrMvccError<T>> {
    const begin = (): Progress<T> => ({ scan: createScan(), slice: new RowSlice(this.sources) });
    const progress = begin();
    const { scan, slice } = progress;
    scan.collect(slice);
    const isDone = scan.isDone && !slice.isWaiting;
    if (isDone && !needsFile(scan, query) && !this.#mustWait(scan, query)) return scan.respond();
    const { isPoint } = scan;
    const isPage = isPoint || scan.rowsMax <= PAGE_ROWS_MAX;
    const budget = isPage ? this.#room.pages : this.#room.lists;
    const ticket = budget.enter();
    if (ticket === undefined) {
      return new MvccError(
        'MVCC_TOO_MANY_READS',
        'too many range requests are waiting for the disk',
      );
    }
    if (isPoint && this.#pointReads < POINT_READS_AHEAD) {
      const weight = 1 + Math.floor(slice.bytes / POINT_READ_BYTES);
      this.#pointReads += weight;
      return this.#continueRead(progress, query, { budget, ticket, isAhead: true }).finally(
        () => (this.#pointReads -= weight),
      );
    }
    const isCostlyWait = this.#slices.isLong && scan.bytesHeld >= SLICE_BYTES_MAX;
    if (budget.hasRoom && !isCostlyWait)
      return this.#continueRead(progress, query, { budget, ticket });
    // A range must not hold memory during a long wait, so this one starts from scratch after it.
    return this.#continueRead(begin(), query, { budget, ticket });
  }

  /**
   * Keeps `revision` and later ones readable while `reads` runs, even if they are compacted
   * meanwhile. `reads` awaits `nextSlice` to share the event loop with other ranges.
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
      this.#forget(held);
    }
  }

  /** Whether a range that reads below `compactRev` is in progress. Once none is, none can begin. */
  hasReadBelow(compactRev: Revision): boolean {
    for (const { revision } of this.#open) if (revision < compactRev) return true;
    return false;
  }

  /** Resolves when no range is in progress. */
  async ended(): Promise<void> {
    this.#isEnding = true;
    while (this.#open.size > 0) {
      await new Promise<void>((resolve) => this.#onIdle.push(resolve));
      // The last read's caller responds first.
      await this.#ports.yieldTurn();
    }
  }

  #forget(read: Pick<RangeQuery, 'revision'>): void {
    this.#open.delete(read);
    if (this.#open.size === 0) for (const resume of this.#onIdle.splice(0)) resume();
  }

  async #continueRead<T>(
    { scan, slice }: Progress<T>,
    query: Reading,
    { budget, ticket, isAhead }: { budget: RangeBudget; ticket: RangeTicket; isAhead?: boolean },
  ): Promise<OrMvccError<T>> {
    this.#open.add(query);
    const nextSlice = this.#slices.join();
    const sliceBytes = this.#slices.sizer();
    // The gets of a small txn follow its compares without a wait.
    const needsReservation = (): boolean => isAhead !== true || scan.bytes > 0;
    const early = this.#earlyRows(scan, query, {
      nextSlice,
      onWait: () => budget.stepBack(ticket),
    });
    try {
      while (!isCancelled(query)) {
        if (slice.isWaiting) {
          budget.hold(ticket, scan.bytesHeld + slice.bytes);
          await this.sources.values.fetch(slice.misses, slice.settle);
        }
        budget.hold(ticket, scan.bytesHeld);
        if (scan.isDone || isCancelled(query)) break;
        if (early === undefined || !(await early.send())) scan.offerRows();
        if (query.spool?.written !== undefined) await query.spool.written;
        budget.hold(ticket, scan.bytesHeld);
        if (needsReservation()) await budget.reserve(ticket, scan.bytesHeld + SLICE_BYTES_MAX);
        if (isCancelled(query)) break;
        await nextSlice();
        slice.begin(sliceBytes());
        scan.collect(slice);
      }
      if (isCancelled(query)) return cancelled();
      const response = scan.respond();
      // The range keeps its ticket while it waits, so that backpressure reaches further ranges.
      if (query.spool?.written !== undefined) await query.spool.written;
      if (this.#mustWait(scan, query)) {
        const isAbandoned = (): boolean => isCancelled(query) || this.#isEnding;
        await this.#room.wait(scan.bytesHeld, isAbandoned);
      }
      return response;
    } finally {
      closeUnwantedSpool(query);
      budget.leave(ticket);
      this.#forget(query);
    }
  }

  /** Undefined unless the rows can be sent while they are read. */
  #earlyRows(
    scan: ScanPart,
    query: Reading,
    ports: Omit<EarlyRowsPorts, 'mayContinue'>,
  ): EarlyRows | undefined {
    const outlet = query.caller?.outlet;
    if (outlet === undefined || !(scan instanceof RangeScan && scan.hasOutline)) return undefined;
    // A slow client must delay neither a compaction nor the closing of the store.
    const isAwaited = (): boolean =>
      this.#isEnding || query.revision < this.sources.revisions.compact;
    const mayContinue = (): boolean =>
      !isAwaited() && !isCancelled(query) && query.spool?.keepsInMemory(scan.bytesHeld) !== false;
    return new EarlyRows(scan, outlet, { ...ports, mayContinue });
  }

  /** Whether the response is long, and the client buffers have no room for it. */
  #mustWait(scan: ScanPart, { caller }: Reading): boolean {
    const isPaced = scan.bytesHeld > SHORT_RESPONSE_BYTES && caller !== undefined;
    return isPaced && !this.#room.hasRoomFor(scan.bytesHeld);
  }

  checkInvariants(): void {
    this.#room.pages.checkInvariants();
    this.#room.lists.checkInvariants();
  }
}

function needsFile({ bytes }: ScanPart, { spool }: Reading): boolean {
  if (spool === undefined) return false;
  return spool.hasFile || (bytes > SHORT_RESPONSE_BYTES && !spool.keepsInMemory(bytes));
}

function isCancelled({ caller }: Reading): boolean {
  return caller?.cancelled === true;
}

function closeUnwantedSpool(query: Reading): void {
  if (isCancelled(query)) query.spool?.close();
}
