/** How a txn request is served, and what it contains. */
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

/**
 * `txn` and the txns nested in both of its branches, each after its parent. A committed txn can be
 * too deep for recursion.
 */
export function txnsIn(txn: TxnRequest): TxnRequest[] {
  const txns = [txn];
  for (const { success, failure } of txns) {
    for (const { requestTxn } of success) if (requestTxn !== undefined) txns.push(requestTxn);
    for (const { requestTxn } of failure) if (requestTxn !== undefined) txns.push(requestTxn);
  }
  return txns;
}
