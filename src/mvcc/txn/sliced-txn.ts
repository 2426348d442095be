/**
 * Applies an entry that reads or deletes any number of keys, in slices, so that the member keeps
 * sending heartbeats and serving reads meanwhile. An entry that fits into one slice takes no step.
 *
 * No other entry is applied between the slices, so live slots stay valid and compares stay true.
 */
import { compareBytes } from '../../base/bytes.ts';
import { sortInSlices } from '../../base/sliced-sort.ts';
import type { Steps } from '../../base/steps.ts';
import {
  type DeleteRangeRequest,
  DeleteRangeResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from '../../pb/index.ts';
import type { OrMvccError } from '../errors.ts';
import { NO_SLOT } from '../key-index.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import { LongDeleteResponse, SHORT_RESPONSE_ROWS } from './long-responses.ts';
import type { DecidedTxn, ExecutorParts, TxnExecutor } from './txn-executor.ts';
import { TxnSlice } from './txn-slice.ts';
import type { WriteTxn } from './write-txn.ts';

/** Applies one entry: one of the public methods is called, once, and commits the txn. */
export class SlicedTxn {
  readonly #executor: TxnExecutor;
  readonly #parts: ExecutorParts;
  readonly #txn: WriteTxn;
  readonly #slice: TxnSlice;

  constructor(executor: TxnExecutor, txn: WriteTxn, sliceKeysMax: number) {
    this.#executor = executor;
    this.#parts = executor.parts;
    this.#txn = txn;
    this.#slice = new TxnSlice(txn, executor.parts.counters, sliceKeysMax);
  }

  *txn(request: TxnRequest): Steps<OrMvccError<TxnResponse>> {
    const { counters } = this.#parts;
    const decided = yield* this.#decide(request);
    counters.end();
    const mistake = this.#executor.check(decided);
    if (mistake !== undefined) return mistake;
    counters.begin();
    const response = yield* this.#execute(decided);
    response.header = this.#commit();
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
    for (const key of sorted) {
      if (slice.isFull) yield* slice.pause();
      const slot = index.find(key);
      if (slot === NO_SLOT || !index.isLive(slot)) continue;
      this.#txn.delete(slot);
      slice.add(1);
      deleted++;
    }
    this.#commit();
    return deleted;
  }

  #commit(): ResponseHeader {
    this.#parts.counters.end();
    return ResponseHeader.create({ revision: this.#txn.commit() });
  }

  *#decide({ compare, success, failure }: TxnRequest): Steps<DecidedTxn> {
    const succeeded = yield* this.#parts.compares.holdAllInSlices(compare, this.#slice);
    const ops = succeeded ? success : failure;
    const nested: (DecidedTxn | undefined)[] = [];
    for (const { requestTxn } of ops) {
      nested.push(requestTxn === undefined ? undefined : yield* this.#decide(requestTxn));
    }
    return { succeeded, ops, nested };
  }

  *#execute({ succeeded, ops, nested }: DecidedTxn): Steps<TxnResponse> {
    const responses: ResponseOp[] = [];
    for (const [i, op] of ops.entries()) {
      if (this.#slice.isFull) yield* this.#slice.pause();
      responses.push(yield* this.#executeOp(op, nested[i]));
    }
    return TxnResponse.create({ header: ResponseHeader.create(), succeeded, responses });
  }

  *#executeOp(op: RequestOp, nested: DecidedTxn | undefined): Steps<ResponseOp> {
    if (nested !== undefined) {
      return ResponseOp.create({ responseTxn: yield* this.#execute(nested) });
    }
    if (op.requestRange !== undefined && this.#txn.isAwaited) {
      return ResponseOp.create({ responseRange: yield* this.#range(op.requestRange) });
    }
    if ((op.requestRange ?? op.requestPut) === undefined && op.requestDeleteRange !== undefined) {
      const responseDeleteRange = yield* this.#deleteRange(op.requestDeleteRange);
      return ResponseOp.create({ responseDeleteRange });
    }
    this.#slice.add(1);
    return this.#executor.executeOp(op, undefined, this.#txn);
  }

  *#range(request: RangeRequest): Steps<RangeResponse> {
    const query = this.#executor.countedQuery(request, this.#txn);
    return yield* this.#parts.ranges.readInSlices(query, this.#slice);
  }

  *#deleteRange(request: DeleteRangeRequest): Steps<DeleteRangeResponse> {
    const [txn, slice] = [this.#txn, this.#slice];
    const range = keyOrSpan(request.key, request.rangeEnd);
    if (range.kind === 'key') {
      slice.add(1);
      return this.#executor.deleteKey(request, txn);
    }
    this.#executor.countDelete(request);
    const { index } = this.#parts;
    const deleted = index.countLive(range.span);
    const wantsPrevKvs = request.prevKv && txn.isAwaited;
    const long =
      wantsPrevKvs && deleted > SHORT_RESPONSE_ROWS ? new LongDeleteResponse() : undefined;
    const response = long ?? DeleteRangeResponse.create({ deleted });
    for (let left = deleted; left > 0; ) {
      // Deleted keys are no longer live, so each search may begin at the start of the span.
      for (const slot of index.liveSlots(range.span, slice.keysMax)) {
        if (slice.isFull) yield* slice.pause();
        left--;
        if (long !== undefined) long.add(txn.value(slot), left);
        else if (wantsPrevKvs) response.prevKvs.push(txn.value(slot));
        txn.delete(slot);
        slice.add(1);
      }
    }
    response.header = ResponseHeader.create({ revision: txn.revision });
    return response;
  }
}
