/** Names the keys of committed entries before they are applied. A wrong guess only costs time. */
import type { Lessor } from '../../lease/index.ts';
import { type NamedKeys, readsPrevious, readsRow, txnsIn } from '../../mvcc/index.ts';
import { type Entry, EntryType, type TxnRequest, WireError } from '../../pb/index.ts';
import { decodeEntry } from './entry-data.ts';
import { UnsupportedEntryError } from './entry-errors.ts';
import type { LoggedRequest } from './requests.ts';

export function* predictReads(
  entries: readonly Entry[],
  lessor: Lessor,
  isAwaited: (request: LoggedRequest) => boolean,
): Iterable<NamedKeys> {
  for (const entry of entries) {
    const logged = loggedRequestOf(entry);
    if (logged?.kind === 'put')
      yield [logged.request, readsPrevious(logged.request, isAwaited(logged))];
    else if (logged?.kind === 'txn')
      for (const txn of txnsIn(logged.request)) yield* keysOfTxn(txn, isAwaited(logged));
    else if (logged?.kind === 'deleteRange')
      yield [logged.request, logged.request.prevKv && isAwaited(logged)];
    else if (logged?.kind === 'leaseRevoke' && lessor.exists(logged.request.ID))
      for (const key of lessor.unsortedKeys(logged.request.ID)) yield [{ key }, false];
  }
}

/** Both branches, without nested txns. */
function* keysOfTxn(
  { compare, success, failure }: TxnRequest,
  isAwaited: boolean,
): Iterable<NamedKeys> {
  for (const one of compare) if (readsRow(one)) yield [one, true];
  for (const op of [...success, ...failure]) {
    const { requestPut, requestDeleteRange: deletion, requestRange: range } = op;
    if (requestPut !== undefined) yield [requestPut, readsPrevious(requestPut, isAwaited)];
    else if (deletion !== undefined) yield [deletion, deletion.prevKv && isAwaited];
    else if (range !== undefined && isAwaited && !range.countOnly && !range.keysOnly)
      yield [range, true];
  }
}

/** Returns undefined for an undecodable entry too: the error is reported when it is applied. */
export function loggedRequestOf({ type, data }: Entry): LoggedRequest | undefined {
  if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) return undefined;
  try {
    return decodeEntry(data);
  } catch (error) {
    if (error instanceof WireError || error instanceof UnsupportedEntryError) return undefined;
    throw error;
  }
}
