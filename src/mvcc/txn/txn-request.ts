/** Predicates that determine how a txn request is served. */
import type { TxnRequest } from '../../pb/index.ts';

/** Whether both branches contain only ranges. Such a txn is served as a read, not proposed. */
export function isReadTxn({ success, failure }: TxnRequest): boolean {
  return (
    success.every((op) => op.requestRange !== undefined) &&
    failure.every((op) => op.requestRange !== undefined)
  );
}

/** Whether a read-only txn may be served from local state, which may be stale. */
export function isSerializableTxn({ success, failure }: TxnRequest): boolean {
  return (
    success.every((op) => op.requestRange?.serializable === true) &&
    failure.every((op) => op.requestRange?.serializable === true)
  );
}
