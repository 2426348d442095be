/**
 * Validates a KV request before it is proposed or served. The checks run in etcd's order, because
 * the client sees only the first error.
 *
 * Each function returns the first error, or undefined for a valid request.
 */
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from '../pb/index.ts';
import { MvccError } from './errors.ts';
import { hasRevisionFilter } from './range/range-order.ts';
import { hasOverlappingWrites } from './txn/txn-overlap.ts';

const SORT_ORDERS = 3;
const SORT_TARGETS = 5;

export function checkRangeRequest(request: RangeRequest): MvccError | undefined {
  if (request.key.length === 0) return emptyKey();
  if (!isEnumValue(request.sortOrder, SORT_ORDERS)) return invalidSort('order');
  if (!isEnumValue(request.sortTarget, SORT_TARGETS)) return invalidSort('target');
  return undefined;
}

/** Whether the request is valid, and asks for exactly the latest KeyValue of one key. */
export function isPlainGet(request: RangeRequest): boolean {
  const { rangeEnd, revision, keysOnly, countOnly } = request;
  if (rangeEnd.length > 0 || revision > 0 || keysOnly || countOnly) return false;
  return !hasRevisionFilter(request) && checkRangeRequest(request) === undefined;
}

/**
 * Checks a range that is to be sent as a stream. As in etcd, an explicit order other than ascending
 * by key is rejected, and so is a revision filter. A sort target without an order is accepted.
 */
export function checkRangeStreamRequest(request: RangeRequest): MvccError | undefined {
  const error = checkRangeRequest(request);
  if (error !== undefined) return error;
  const { sortOrder, sortTarget } = request;
  const isByKey = sortTarget === SortTarget.KEY && sortOrder === SortOrder.ASCEND;
  if (sortOrder !== SortOrder.NONE && !isByKey) {
    return new MvccError('MVCC_STREAM_SORTED', 'RangeStream does not support custom sort orders');
  }
  if (hasRevisionFilter(request)) {
    return new MvccError('MVCC_STREAM_FILTERED', 'RangeStream does not support revision filters');
  }
  return undefined;
}

export function checkPutRequest(request: PutRequest): MvccError | undefined {
  if (request.key.length === 0) return emptyKey();
  if (request.ignoreValue && request.value.length !== 0) {
    return new MvccError('MVCC_VALUE_PROVIDED', 'ignore_value with a value');
  }
  if (request.ignoreLease && request.lease !== 0n) {
    return new MvccError('MVCC_LEASE_PROVIDED', 'ignore_lease with a lease');
  }
  return undefined;
}

export function checkDeleteRangeRequest(request: DeleteRangeRequest): MvccError | undefined {
  return request.key.length === 0 ? emptyKey() : undefined;
}

/**
 * Validates sizes and nested requests depth first, then runs the more expensive duplicate-key check
 * on each branch. `opsMax` limits the longest of the txn's three lists. A nested txn's limit is its
 * parent's minus the length of the parent's longest list.
 */
export function checkTxnRequest(request: TxnRequest, opsMax: number): MvccError | undefined {
  const error = checkTxnShape(request, opsMax);
  if (error !== undefined) return error;
  if (hasOverlappingWrites(request.success) || hasOverlappingWrites(request.failure)) {
    return new MvccError('MVCC_DUPLICATE_KEY', 'two writes of one txn branch share a key');
  }
  return undefined;
}

function checkTxnShape(request: TxnRequest, opsMax: number): MvccError | undefined {
  const { compare, success, failure } = request;
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > opsMax) {
    return new MvccError(
      'MVCC_TOO_MANY_OPS',
      `too many operations in a txn: ${longest}, the limit is ${opsMax}`,
    );
  }
  for (const { key } of compare) if (key.length === 0) return emptyKey();
  for (const op of success) {
    const error = checkOp(op, opsMax - longest);
    if (error !== undefined) return error;
  }
  for (const op of failure) {
    const error = checkOp(op, opsMax - longest);
    if (error !== undefined) return error;
  }
  return undefined;
}

function checkOp(op: RequestOp, opsMax: number): MvccError | undefined {
  if (op.requestRange !== undefined) return checkRangeRequest(op.requestRange);
  if (op.requestPut !== undefined) return checkPutRequest(op.requestPut);
  if (op.requestDeleteRange !== undefined) return checkDeleteRangeRequest(op.requestDeleteRange);
  if (op.requestTxn !== undefined) return checkTxnShape(op.requestTxn, opsMax);
  return new MvccError('MVCC_KEY_NOT_FOUND', 'a txn operation has no request');
}

function isEnumValue(value: number, count: number): boolean {
  return value >= 0 && value < count;
}

function emptyKey(): MvccError {
  return new MvccError('MVCC_EMPTY_KEY', 'no key');
}

function invalidSort(what: string): MvccError {
  return new MvccError('MVCC_INVALID_SORT_OPTION', `unknown sort ${what}`);
}
