/**
 * Applies a txn, or an entry that deletes any number of keys, in slices, so that the member keeps
 * sending heartbeats and serving reads meanwhile. An entry that fits into one slice never yields.
 *
 * No other entry is applied between the slices, so live slots stay valid and compares stay true.
 */
import { compareBytes } from '../../base/bytes.ts';
import { sortInSlices } from '../../base/sliced-sort.ts';
import type { Spool } from '../../base/spool.ts';
import type { Steps } from '../../base/steps.ts';
import {
  type DeleteRangeRequest,
  DeleteRangeResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from '../../pb/index.ts';
import type { OrMvccError } from '../errors.ts';
import { type KeySpan, NO_SLOT, type Slot } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import { RangeScan } from '../range/range-scan.ts';
import { SHORT_RESPONSE_BYTES } from '../range/row-pages.ts';
import { RowSlice } from '../range/row-slice.ts';
import type { ScanPart } from '../range/scan.ts';
import { SLICE_BYTES_MAX } from '../slice-size.ts';
import { CompareScan } from './compare-scan.ts';
import { PrevKvResponse, PrevKvsResponse } from './long-responses.ts';
import type { ExecutorParts, TxnExecutor } from './txn-executor.ts';
import { TxnSlice } from './txn-slice.ts';
import { MISS, type WriteTxn } from './write-txn.ts';

/** An entry is always applied completely, even if its client cancels. */
const WAITING_CLIENT = { cancelled: false };

/** Operations, and at the same positions their responses, which are empty until they have run. */
interface Operations {
  readonly ops: RequestOp[];
  readonly responses: ResponseOp[];
}

/** Applies one entry: one of the public methods is called, once, and commits the txn. */
export class SlicedTxn {
  readonly #executor: TxnExecutor;
  readonly #parts: ExecutorParts;
  readonly #txn: WriteTxn;
  readonly #slice: TxnSlice;
  #spool: Spool | undefined;
  #hidden: KeySpan | undefined;

  constructor(executor: TxnExecutor, txn: WriteTxn, sliceKeysMax: number) {
    this.#executor = executor;
    this.#parts = executor.parts;
    this.#txn = txn;
    this.#slice = new TxnSlice(txn, executor.parts.counters, sliceKeysMax);
  }

  /** The ranges of the response leave out `hidden`. Compares and writes do not. */
  *txn(request: TxnRequest, hidden?: KeySpan): Steps<OrMvccError<TxnResponse>> {
    this.#hidden = hidden;
    const { counters } = this.#parts;
    const decided: Operations = { ops: [], responses: [] };
    const response = yield* this.#decide(request, decided);
    counters.end();
    const error = this.#executor.check(decided.ops);
    if (error !== undefined) return error;
    counters.begin();
    yield* this.#execute(decided);
    response.header = this.#commit();
    return response;
  }

  *put(request: PutRequest): Steps<PutResponse> {
    const response = yield* this.#put(request);
    this.#commit();
    return response;
  }

  *deleteRange(request: DeleteRangeRequest): Steps<DeleteRangeResponse> {
    const response = yield* this.#deleteRange(request);
    this.#commit();
    return response;
  }

  /** Deletes those of `keys` that exist, in byte order. Returns how many were deleted. */
  *deleteKeys(keys: Iterable<Uint8Array>): Steps<number> {
    const { index, counters } = this.#parts;
    const slice = this.#slice;
    const all: Uint8Array[] = [];
    for (const key of keys) {
      if (all.length > 0 && all.length % slice.keysMax === 0) yield* slice.pause();
      all.push(key);
    }
    const sorted = yield* slice.run(sortInSlices(all, { of: (key) => key, compare: compareBytes }));
    counters.deletes += sorted.length;
    let deleted = 0;
    for (let at = 0; at < sorted.length; at += slice.keysMax) {
      const slots = sorted.slice(at, at + slice.keysMax).map((key) => index.find(key));
      const live = [...new Set(slots)].filter((slot) => slot !== NO_SLOT && index.isLive(slot));
      yield* this.#deleteSlots(live);
      deleted += live.length;
    }
    this.#commit();
    return deleted;
  }

  #commit(): ResponseHeader {
    this.#parts.counters.end();
    return ResponseHeader.create({ revision: this.#txn.commit() });
  }

  /**
   * Evaluates all compares, adds the operations on the chosen path to `decided`, and returns the
   * response that they will fill. It does not recurse, since etcd can commit a txn of any depth.
   */
  *#decide(request: TxnRequest, decided: Operations): Steps<TxnResponse> {
    const stack: Operations = { ops: [], responses: [] };
    const outermost = yield* this.#pushBranch(request, stack);
    for (let op = stack.ops.pop(); op !== undefined; op = stack.ops.pop()) {
      const response = stack.responses.pop() as ResponseOp;
      if (op.requestTxn === undefined) {
        decided.ops.push(op);
        decided.responses.push(response);
        continue;
      }
      this.#slice.add(1);
      const nested = yield* this.#pushBranch(op.requestTxn, stack);
      // Encoding a response recurses. Only this member's own clients are limited in depth.
      if (this.#txn.isAwaited) response.responseTxn = nested;
    }
    return outermost;
  }

  /** Pushes the branch that the compares choose, with its first operation on top. */
  *#pushBranch({ compare, success, failure }: TxnRequest, stack: Operations): Steps<TxnResponse> {
    const { counters, ranges } = this.#parts;
    if (this.#slice.isFull) yield* this.#slice.pause();
    const compares = new CompareScan(ranges.sources, compare);
    yield* this.#scan(compares);
    this.#slice.add(Math.max(compares.evaluated, compares.visitedKeys));
    counters.ranges += compares.evaluated;
    const succeeded = compares.failed === Infinity;
    const ops = succeeded ? success : failure;
    const responses = ops.map(() => ResponseOp.create());
    for (let at = ops.length - 1; at >= 0; at--) {
      stack.ops.push(ops[at] as RequestOp);
      stack.responses.push(responses[at] as ResponseOp);
    }
    // The outermost header is filled in at the end; those of nested txns stay empty.
    return TxnResponse.create({ header: ResponseHeader.create(), succeeded, responses });
  }

  *#execute({ ops, responses }: Operations): Steps {
    for (let at = 0; at < ops.length; at++) {
      if (this.#slice.isFull) yield* this.#slice.pause();
      const { requestRange, requestPut, requestDeleteRange } = ops[at] as RequestOp;
      const response = responses[at] as ResponseOp;
      this.#slice.add(1);
      if (requestRange !== undefined) {
        if (this.#txn.isAwaited) response.responseRange = yield* this.#range(requestRange);
      } else if (requestPut !== undefined) {
        response.responsePut = this.#spooledIfLong(yield* this.#put(requestPut));
      } else if (requestDeleteRange !== undefined) {
        response.responseDeleteRange = yield* this.#deleteRange(requestDeleteRange);
      }
    }
  }

  *#range(request: RangeRequest): Steps<RangeResponse> {
    const { counters, ranges } = this.#parts;
    counters.ranges++;
    const current = this.#txn.revision;
    const revision = request.revision > 0 ? request.revision : current;
    const query = { request, revision, current, part: undefined, spool: this.#spoolOfResponse() };
    const scan = new RangeScan(ranges.sourcesWithout(this.#hidden), query);
    yield* this.#scan(scan);
    const response = scan.respond();
    this.#slice.add(response.count);
    return response;
  }

  /** Runs a scan in the slices of this txn, between which there is no write and no new compaction. */
  *#scan(scan: ScanPart): Steps {
    const { sources } = this.#parts.ranges;
    const rows = new RowSlice(sources);
    for (;;) {
      scan.collect(rows);
      this.#slice.add(0, rows.bytes);
      const hasWaited = rows.isWaiting;
      if (hasWaited) yield* this.#slice.run(sources.values.fetchForWrite(rows.misses, rows.settle));
      if (scan.isDone) return;
      scan.offerRows();
      if (!hasWaited) yield* this.#slice.pause();
      rows.begin(SLICE_BYTES_MAX);
    }
  }

  *#put(request: PutRequest): Steps<PutResponse> {
    let response: PutResponse | typeof MISS;
    while ((response = this.#executor.put(request, this.#txn)) === MISS)
      yield* this.#slice.run(this.#parts.previous.fetchKey(request.key));
    return response;
  }

  #spooledIfLong(response: PutResponse): PutResponse {
    const { header, prevKv } = response;
    if (prevKv === undefined || prevKv.length <= SHORT_RESPONSE_BYTES) return response;
    return new PrevKvResponse(header, prevKv, this.#spoolOfResponse());
  }

  *#deleteKey(request: DeleteRangeRequest): Steps<DeleteRangeResponse> {
    let response: DeleteRangeResponse | typeof MISS;
    while ((response = this.#executor.deleteKey(request, this.#txn)) === MISS)
      yield* this.#slice.run(this.#parts.previous.fetchKey(request.key));
    const [prevKv] = response.prevKvs;
    if (prevKv === undefined || prevKv.length <= SHORT_RESPONSE_BYTES) return response;
    const long = new PrevKvsResponse(this.#spoolOfResponse());
    long.header = response.header;
    long.add(prevKv, 0);
    return long;
  }

  /** Deletes the keys of live slots. `following` more will be added to `prevKvs` after them. */
  *#deleteSlots(slots: readonly Slot[], prevKvs?: PrevKvsResponse, following = 0): Steps {
    const [txn, slice] = [this.#txn, this.#slice];
    for (let at = 0; at < slots.length;) {
      if (slice.isFull) yield* slice.pause();
      const slot = slots[at] as Slot;
      const prevKv = prevKvs && txn.value(slot);
      if (prevKv === MISS || txn.delete(slot, true) === MISS) {
        yield* slice.run(this.#parts.previous.fetch(slots.slice(at), prevKvs !== undefined));
        continue;
      }
      at++;
      if (prevKv !== undefined) prevKvs?.add(prevKv, following + slots.length - at);
      slice.add(1);
    }
    txn.stage();
  }

  #spoolOfResponse(): Spool | undefined {
    return (this.#spool ??= this.#parts.ranges.spoolFor(WAITING_CLIENT, true));
  }

  *#deleteRange(request: DeleteRangeRequest): Steps<DeleteRangeResponse> {
    const [txn, slice] = [this.#txn, this.#slice];
    const range = keyOrSpan(request.key, request.rangeEnd);
    if (range.kind === 'key') return yield* this.#deleteKey(request);
    this.#executor.countDelete(request);
    const { index } = this.#parts;
    const deleted = index.countLive(range.span);
    const withPrevKvs =
      request.prevKv && txn.isAwaited ? new PrevKvsResponse(this.#spoolOfResponse()) : undefined;
    for (let left = deleted; left > 0;) {
      // Deleted keys are no longer live, so each search may begin at the start of the span.
      const slots = index.liveSlots(range.span, slice.keysMax);
      left -= slots.length;
      yield* this.#deleteSlots(slots, withPrevKvs, left);
    }
    const response = withPrevKvs ?? DeleteRangeResponse.create({ deleted });
    response.header = ResponseHeader.create({ revision: txn.revision });
    return response;
  }
}
