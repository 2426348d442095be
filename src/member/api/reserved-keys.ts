/**
 * The v2 API keeps its keys in the same store as v3 clients. A v3 put or delete among them would
 * corrupt the v2 tree, and deleting all keys would empty it.
 */
import { latin1 } from '../../base/bytes.ts';
import type { DeleteRangeRequest, RequestOp, TxnRequest } from '../../pb/index.ts';
import { ROW_PREFIX } from '../../v2/index.ts';
import type { KeyRequest } from '../apply/key-permissions.ts';

/** The first key after the reserved ones. */
const END = `${ROW_PREFIX.slice(0, -1)}0`;

export function writesReservedKeys(operation: KeyRequest | undefined): boolean {
  if (operation?.kind === 'put') return isReserved(operation.request.key);
  if (operation?.kind === 'deleteRange') return overlapsReserved(operation.request);
  return operation?.kind === 'txn' && writesReserved(operation.request);
}

function writesReserved({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some(isReservedWrite);
}

function isReservedWrite({ requestPut, requestDeleteRange, requestTxn }: RequestOp): boolean {
  if (requestPut !== undefined) return isReserved(requestPut.key);
  if (requestDeleteRange !== undefined) return overlapsReserved(requestDeleteRange);
  return requestTxn !== undefined && writesReserved(requestTxn);
}

function isReserved(key: Uint8Array): boolean {
  for (let at = 0; at < ROW_PREFIX.length; at++)
    if (key[at] !== ROW_PREFIX.charCodeAt(at)) return false;
  return true;
}

/** Whether the range overlaps the reserved prefix. */
function overlapsReserved({ key, rangeEnd }: DeleteRangeRequest): boolean {
  if (rangeEnd.length === 0) return isReserved(key);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return latin1(key) < END && (isOpen || latin1(rangeEnd) > ROW_PREFIX);
}
