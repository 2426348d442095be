/**
 * Keeps etcd before 3.7 from applying the writes of a txn that fails for the revision of a range
 * (etcd#18667). A member of those releases drops the outermost ranges of another member's txn before it
 * checks them. It keeps those of nested txns.
 */
import { MvccError, type Store } from '../../mvcc/index.ts';
import { RequestOp, TxnRequest, type TxnResponse } from '../../pb/index.ts';
import { ruleHolds } from '../apply/versioned-rules.ts';

function readsAtRevision({ requestRange }: RequestOp): boolean {
  return requestRange !== undefined && requestRange.revision !== 0;
}

/** Whether `txn` has a range that can fail, and that a member of the cluster may drop. */
export function hasDroppedRanges(txn: TxnRequest, clusterVersion: string | undefined): boolean {
  return (
    (txn.success.some(readsAtRevision) || txn.failure.some(readsAtRevision)) &&
    !ruleHolds('checkRangesOfTxns', clusterVersion)
  );
}

/**
 * The error of a branch that fails for the revision of a range in the store's present state. A range
 * after a nested txn is left to apply, since that txn may fail first.
 */
export function rangeError(ops: readonly RequestOp[], store: Store): MvccError | undefined {
  const nestedAt = ops.findIndex(({ requestTxn }) => requestTxn !== undefined);
  const error = store.executor.check(nestedAt < 0 ? ops : ops.slice(0, nestedAt));
  const isOfRange = error?.code === 'MVCC_COMPACTED' || error?.code === 'MVCC_FUTURE_REVISION';
  return isOfRange ? error : undefined;
}

/** Resolves to the {@link rangeError} of the branch that the compares choose now. */
export async function chosenRangeError(
  { compare, success, failure }: TxnRequest,
  store: Store,
): Promise<MvccError | undefined> {
  const [ifTrue, ifFalse] = [rangeError(success, store), rangeError(failure, store)];
  const result = await store.readTxn(TxnRequest.create({ compare }));
  if (result instanceof MvccError) return undefined;
  const error = result.succeeded ? ifTrue : ifFalse;
  // The compares may have waited for a write, which may have created the revision.
  return error && rangeError(result.succeeded ? success : failure, store);
}

/**
 * Moves each such range into a txn of its own, so that all members check it. A compaction, or a write
 * that changes the branch, can still come between admission and apply.
 */
export function nestRanges({ compare, success, failure }: TxnRequest): TxnRequest {
  const nest = (op: RequestOp): RequestOp =>
    readsAtRevision(op)
      ? RequestOp.create({ requestTxn: TxnRequest.create({ success: [op] }) })
      : op;
  return TxnRequest.create({ compare, success: success.map(nest), failure: failure.map(nest) });
}

/** Turns the response to `nestRanges(txn)` into that to `txn`. */
export function unnestRanges(txn: TxnRequest, { succeeded, responses }: TxnResponse): void {
  for (const [at, op] of (succeeded ? txn.success : txn.failure).entries()) {
    const nested = responses[at]?.responseTxn?.responses[0];
    if (readsAtRevision(op) && nested !== undefined) responses[at] = nested;
  }
}
