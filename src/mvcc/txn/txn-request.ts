/** Questions about a txn request that decide how it is served. */
import type { RequestOp, TxnRequest } from '../../pb/index.ts';

/** Whether both branches hold ranges only: such a txn is read, not proposed. */
export function isReadTxn({ success, failure }: TxnRequest): boolean {
  return (
    success.every((op) => op.requestRange !== undefined) &&
    failure.every((op) => op.requestRange !== undefined)
  );
}

/** Whether a read txn may be served from this member's state, however old. */
export function isSerializableTxn({ success, failure }: TxnRequest): boolean {
  return (
    success.every((op) => op.requestRange?.serializable === true) &&
    failure.every((op) => op.requestRange?.serializable === true)
  );
}

export function comparesRange({ compare }: TxnRequest): boolean {
  return compare.some(hasRangeEnd);
}

/** The most keys that a txn can read or write; infinite if it names a range. Allocates nothing. */
export function txnKeysMax({ compare, success, failure }: TxnRequest): number {
  if (compare.some(hasRangeEnd)) return Infinity;
  return compare.length + Math.max(success.reduce(addOpKeys, 0), failure.reduce(addOpKeys, 0));
}

function addOpKeys(keys: number, op: RequestOp): number {
  if (op.requestTxn !== undefined) return keys + txnKeysMax(op.requestTxn);
  return hasRangeEnd(op.requestRange) || hasRangeEnd(op.requestDeleteRange) ? Infinity : keys + 1;
}

function hasRangeEnd(range: { readonly rangeEnd: Uint8Array } | undefined): boolean {
  return range !== undefined && range.rangeEnd.length > 0;
}
