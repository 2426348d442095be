/**
 * The v2 API keeps its keys in the same store as v3 clients. A v3 put or delete among them would
 * corrupt the v2 tree, and deleting all keys would empty it.
 */
import type { KeyRange } from '../../auth/index.ts';
import { latin1 } from '../../base/bytes.ts';
import type { RequestOp, TxnRequest } from '../../pb/index.ts';
import { isRowKey, ROW_END, ROW_PREFIX } from '../../v2/index.ts';
import type { KeyRequest } from '../apply/key-permissions.ts';

export const RESERVED_PREFIX: string = ROW_PREFIX;

export function writesReservedKeys(operation: KeyRequest | undefined): boolean {
  if (operation?.kind === 'put') return isRowKey(operation.request.key);
  if (operation?.kind === 'deleteRange') return overlapsReserved(operation.request);
  return operation?.kind === 'txn' && writesReserved(operation.request);
}

function writesReserved({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some(isReservedWrite);
}

function isReservedWrite({ requestPut, requestDeleteRange, requestTxn }: RequestOp): boolean {
  if (requestPut !== undefined) return isRowKey(requestPut.key);
  if (requestDeleteRange !== undefined) return overlapsReserved(requestDeleteRange);
  return requestTxn !== undefined && writesReserved(requestTxn);
}

/** Whether it deletes a range of them, as opposed to naming each key that it writes. */
export function deletesReservedRange(operation: KeyRequest | undefined): boolean {
  if (operation?.kind === 'deleteRange')
    return operation.request.rangeEnd.length > 0 && overlapsReserved(operation.request);
  if (operation?.kind !== 'txn') return false;
  return [...operation.request.success, ...operation.request.failure].some(
    ({ requestDeleteRange: range, requestTxn: txn }) =>
      deletesReservedRange(range && { kind: 'deleteRange', request: range }) ||
      deletesReservedRange(txn && { kind: 'txn', request: txn }),
  );
}

/** Whether the range overlaps the reserved prefix. */
export function overlapsReserved({ key, rangeEnd }: KeyRange): boolean {
  if (rangeEnd.length === 0) return isRowKey(key);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return latin1(key) < ROW_END && (isOpen || latin1(rangeEnd) > ROW_PREFIX);
}
