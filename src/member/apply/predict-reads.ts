/** Names the keys of committed entries before they are applied. A wrong guess only costs time. */
import type { Lessor } from '../../lease/index.ts';
import { type NamedKeys, readsPrevious, readsRow, txnsIn } from '../../mvcc/index.ts';
import {
  type Entry,
  EntryType,
  type RequestOp,
  type TxnRequest,
  WireError,
} from '../../pb/index.ts';
import { decodeEntry } from './entry-data.ts';
import { UnsupportedEntryError } from './entry-errors.ts';
import type { LoggedRequest } from './requests.ts';

/** How much of a range is predicted if its branch may not run. Apply waits for every predicted row. */
export const UNCERTAIN_KEYS_MAX = 2;

export function* predictReads(
  entries: readonly Entry[],
  lessor: Lessor,
  isAwaited: (request: LoggedRequest) => boolean,
): Iterable<NamedKeys> {
  for (const entry of entries) {
    const logged = loggedRequestOf(entry);
    if (logged?.kind === 'put')
      yield [logged.request, readsPrevious(logged.request, isAwaited(logged))];
    else if (logged?.kind === 'txn') yield* keysOfTxn(logged.request, isAwaited(logged));
    else if (logged?.kind === 'deleteRange')
      yield [logged.request, logged.request.prevKv && isAwaited(logged)];
    else if (logged?.kind === 'leaseRevoke' && lessor.exists(logged.request.ID))
      for (const key of lessor.unsortedKeys(logged.request.ID)) yield [{ key }, false];
  }
}

/** Both branches. Only the success branch of a txn without compares is certain to run. */
function* keysOfTxn(outermost: TxnRequest, isAwaited: boolean): Iterable<NamedKeys> {
  for (const txn of txnsIn(outermost)) {
    const { compare, success, failure } = txn;
    const isCertain = txn === outermost && compare.length === 0;
    for (const one of compare) if (readsRow(one)) yield shortened([one, true]);
    for (const named of keysOfOps(success, isAwaited)) yield isCertain ? named : shortened(named);
    for (const named of keysOfOps(failure, isAwaited)) yield shortened(named);
  }
}

function shortened([range, needsValues]: NamedKeys): NamedKeys {
  const isSingle = (range.rangeEnd?.length ?? 0) === 0;
  return [isSingle ? range : { ...range, limit: UNCERTAIN_KEYS_MAX - 1 }, needsValues];
}

/** Without nested txns. */
function* keysOfOps(ops: readonly RequestOp[], isAwaited: boolean): Iterable<NamedKeys> {
  for (const { requestPut, requestDeleteRange: deletion, requestRange: range } of ops) {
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
