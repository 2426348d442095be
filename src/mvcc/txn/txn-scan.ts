/** A read-only txn as one scan: first its compares, then the ranges of the chosen branch. */

import { defined } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import type {
  RangeRequest,
  RangeResponse,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from '../../pb/index.ts';
import { ResponseHeader, ResponseOp } from '../../pb/index.ts';
import { isPlainGet } from '../check-request.ts';
import type { MvccError, OrMvccError } from '../errors.ts';
import type { RevisionPair } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { RangeQuery } from '../range/range-scan.ts';
import { RangeScan, rowsToFetch, SLICE_BYTES_MAX } from '../range/range-scan.ts';
import type { Scan, ScanPart } from '../range/scan.ts';
import type { RevisionState } from '../revision-state.ts';
import type { RowSource } from '../stored-values.ts';
import { CompareScan, GetScan } from './key-scan.ts';
import type { TxnExecutor } from './txn-executor.ts';

/** A txn of at most this many single keys is served like a get. */
const POINT_KEYS_MAX = 16;

type Reading = Pick<RangeQuery, 'caller' | 'spool'>;

export class TxnScan implements Scan<OrMvccError<TxnResponse>> {
  readonly isPoint: boolean;
  misses: readonly RevisionPair[] = [];
  sliceBytes = 0;
  readonly #executor: TxnExecutor;
  readonly #request: TxnRequest;
  readonly #reading: Reading;
  readonly #header: ResponseHeader;
  /** Of each branch. They are found first, since a compaction may come between two slices. */
  readonly #errors: Readonly<Record<'success' | 'failure', MvccError | undefined>>;
  readonly #compares: CompareScan;
  #parts: ScanPart[];
  /** Undefined until the compares are evaluated. */
  #results: (RangeResponse | RangeScan)[] | undefined;

  constructor(executor: TxnExecutor, request: TxnRequest, reading: Reading) {
    const { compare, success, failure } = request;
    const { sources } = executor.parts.ranges;
    const check = (ops: readonly RequestOp[]) =>
      executor.check({ succeeded: true, ops, nested: [] });
    this.isPoint =
      compare.length + success.length + failure.length <= POINT_KEYS_MAX &&
      [...compare, ...rangesOf(request)].every(({ rangeEnd }) => rangeEnd.length === 0);
    this.#executor = executor;
    this.#request = request;
    this.#reading = reading;
    this.#header = ResponseHeader.create({ revision: sources.revisions.current });
    this.#errors = { success: check(success), failure: check(failure) };
    this.#compares = new CompareScan(sources, compare);
    this.#parts = [this.#compares];
  }

  get isDone(): boolean {
    return this.#results !== undefined && this.#parts.every(({ isDone }) => isDone);
  }

  get bytes(): number {
    return this.#parts.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get bytesHeld(): number {
    return this.#parts.reduce((sum, { bytesHeld }) => sum + bytesHeld, 0);
  }

  get rowsMax(): number {
    // With so many bytes, it counts as a list.
    if (this.sliceBytes >= SLICE_BYTES_MAX) return Infinity;
    const { index } = this.#executor.parts;
    return rangesOf(this.#request).reduce((sum, request) => {
      const range = keyOrSpan(request.key, request.rangeEnd);
      if (range.kind === 'key') return sum + 1;
      return (
        sum +
        Math.min(
          rowsToFetch(request),
          request.revision > 0 ? Infinity : index.countLive(range.span),
        )
      );
    }, 0);
  }

  get #branch(): 'success' | 'failure' {
    return this.#compares.failed === Infinity ? 'success' : 'failure';
  }

  collect(rows: RowSource, bytesMax: number): void {
    this.#collectParts(rows, bytesMax);
    if (this.#results !== undefined || !this.#compares.isDone) return;
    this.#beginBranch();
    this.#collectParts(rows, bytesMax);
  }

  #collectParts(rows: RowSource, bytesMax: number): void {
    this.sliceBytes = 0;
    for (const part of this.#parts) {
      if (part.isDone) continue;
      const { bytes } = part;
      part.collect(rows, bytesMax - this.sliceBytes);
      this.sliceBytes += Math.max(part.sliceBytes, part.bytes - bytes);
      if (part.misses.length > 0) this.misses = this.misses.concat(part.misses);
      // It has visited a whole slice of keys.
      else if (!part.isDone) return;
      if (this.sliceBytes >= bytesMax) return;
    }
  }

  #beginBranch(): void {
    const { sources } = this.#executor.parts.ranges;
    const gets = new GetScan(sources);
    const ops = this.#errors[this.#branch] === undefined ? this.#request[this.#branch] : [];
    this.#results = ops.map(rangeOf).map((request) => {
      const got = isPlainGet(request) ? gets.add(request.key, this.#header) : undefined;
      const revision = request.revision > 0 ? request.revision : this.#header.revision;
      const { current } = sources.revisions;
      return (
        got ??
        new RangeScan(sources, { ...this.#reading, request, revision, current, part: undefined })
      );
    });
    this.#parts = [gets, ...this.#results.filter((result) => result instanceof RangeScan)];
  }

  settle(fetched: readonly Uint8Array[]): void {
    let at = 0;
    for (const part of this.#parts)
      if (part.misses.length > 0) part.settle(fetched.slice(at, (at += part.misses.length)));
    this.misses = [];
  }

  offerRows(): void {
    for (const part of this.#parts) part.offerRows();
  }

  *respond(): Steps<OrMvccError<TxnResponse>> {
    const { counters } = this.#executor.parts;
    const results = defined(this.#results, 'the compares are evaluated');
    counters.begin();
    counters.ranges +=
      Math.min(this.#compares.failed + 1, this.#request.compare.length) + results.length;
    counters.end();
    const responses: ResponseOp[] = [];
    for (const result of results) {
      const response = ResponseOp.create();
      response.responseRange = result instanceof RangeScan ? yield* result.respond() : result;
      response.responseRange.header = this.#header;
      responses.push(response);
    }
    const succeeded = this.#branch === 'success';
    return this.#errors[this.#branch] ?? { header: { ...this.#header }, succeeded, responses };
  }
}

/** The oldest revision that the txn may read. */
export function oldestRevision(request: TxnRequest, { current, compact }: RevisionState): Revision {
  return rangesOf(request).reduce(
    (oldest, { revision }) =>
      revision > 0 && revision >= compact ? Math.min(oldest, revision) : oldest,
    current,
  );
}

function rangesOf({ success, failure }: TxnRequest): RangeRequest[] {
  return success.concat(failure).map(rangeOf);
}

function rangeOf({ requestRange }: RequestOp): RangeRequest {
  return defined(requestRange, 'a read txn holds ranges only');
}
