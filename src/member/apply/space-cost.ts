/** The cost of a request against the backend quota, as in etcd: key, value and an overhead. */
import { txnsIn } from '../../mvcc/index.ts';
import type { PutRequest, RequestOp, TxnRequest } from '../../pb/index.ts';
import type { AnyRequest } from './requests.ts';

const KEY_OVERHEAD = 256;
const LEASE_COST = 64;

/** Checks a request's cost against this member's backend quota. */
export interface SpaceCheck {
  /** Always true for a cost of 0, even if the backend is over its quota. */
  hasRoomFor(cost: number): boolean;
}

/** Bytes that a request is charged for; 0 for one that takes no space. */
export function spaceCost({ kind, request }: AnyRequest): number {
  switch (kind) {
    case 'put':
      return putCost(request);
    case 'txn':
      return txnCost(request);
    case 'leaseGrant':
      return LEASE_COST;
    default:
      return 0;
  }
}

/** An upper bound of {@link spaceCost} for a request that is encoded in `bytes` bytes. */
export function spaceCostMax(kind: string | undefined, bytes: number): number {
  // A put inside a txn takes at least four bytes more than its key and value: two tags and lengths.
  return kind === 'txn' ? (KEY_OVERHEAD / 4) * bytes : KEY_OVERHEAD + bytes;
}

/** Whether `txn` has puts, and all of them are inside nested txns. */
export function hasOnlyNestedPuts(txn: TxnRequest): boolean {
  const ops = [...txn.success, ...txn.failure];
  return ops.every(({ requestPut }) => requestPut === undefined) && txnCost(txn) > 0;
}

function putCost({ key, value }: PutRequest): number {
  return KEY_OVERHEAD + key.length + value.length;
}

/** Charges for the larger branch, whichever will run. */
function txnCost(txn: TxnRequest): number {
  let costs: Map<TxnRequest, number> | undefined;
  let cost = 0;
  for (const one of txnsIn(txn).reverse()) {
    cost = Math.max(branchCost(one.success, costs), branchCost(one.failure, costs));
    if (one !== txn) (costs ??= new Map()).set(one, cost);
  }
  return cost;
}

function branchCost(
  ops: readonly RequestOp[],
  nestedCosts?: ReadonlyMap<TxnRequest, number>,
): number {
  let cost = 0;
  for (const { requestPut, requestTxn } of ops) {
    if (requestPut !== undefined) cost += putCost(requestPut);
    if (requestTxn !== undefined) cost += nestedCosts?.get(requestTxn) ?? 0;
  }
  return cost;
}
