/** Tells the store which values a committed entry will read, before the entry is applied. */
import type { Lessor } from '../../lease/index.ts';
import type { NeededValues } from '../../mvcc/index.ts';
import { type Entry, EntryType, WireError } from '../../pb/index.ts';
import { decodeEntry } from './entry-data.ts';
import { UnsupportedEntryError } from './entry-errors.ts';
import type { LoggedRequest } from './requests.ts';

export function predictReads(
  entry: Entry,
  lessor: Lessor,
  needed: NeededValues,
  isAwaited: (request: LoggedRequest) => boolean,
): void {
  const logged = loggedRequestOf(entry);
  needed.isAwaited = logged !== undefined && isAwaited(logged);
  if (logged?.kind === 'put') needed.put(logged.request);
  else if (logged?.kind === 'txn') needed.txn(logged.request);
  else if (logged?.kind === 'deleteRange') needed.deleteRange(logged.request);
  else if (logged?.kind === 'leaseRevoke' && lessor.exists(logged.request.ID)) {
    needed.deleteKeys(lessor.unsortedKeys(logged.request.ID));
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
