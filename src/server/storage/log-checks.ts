/** Checks of a log before a member goes on with it: whose it is, and whether the state fits it. */
import type { LogIndex } from '../../base/ids.ts';
import type { BackendMeta } from '../../mvcc/index.ts';
import { type Entry, WalMetadata, WireError } from '../../pb/index.ts';
import { ServerError } from '../cluster/server-error.ts';

/** The state has entries that the WAL lacks. It is intact, but no member can continue from it. */
export class StateAheadError extends ServerError {}

/**
 * The member and the cluster that a log belongs to, by the metadata at the head of each segment.
 * Throws SERVER_START_REFUSED when that cannot be decoded. It was written like that, since its
 * checksum is right.
 */
export function logIdentity(metadata: Uint8Array): WalMetadata {
  try {
    return WalMetadata.decode(metadata);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `failed to decode the member and cluster ID in the WAL: ${error.message}`;
    throw new ServerError('SERVER_START_REFUSED', message, error);
  }
}

/**
 * Throws SERVER_START_REFUSED unless the log fits a state that ends with entry `applied`: a state
 * ahead of the log, or a gap between them, means that acknowledged writes are gone.
 */
export function checkTogether(
  applied: LogIndex,
  log: { readonly begins: LogIndex; readonly last: LogIndex },
): void {
  if (applied > log.last) {
    const text = `the backend has applied entry ${applied}, but the WAL ends at entry ${log.last}`;
    throw new StateAheadError('SERVER_START_REFUSED', text);
  }
  if (applied < log.begins) {
    throw refused(
      `the WAL starts after entry ${log.begins}, but the backend ends at entry ${applied}`,
    );
  }
}

/**
 * Throws SERVER_START_REFUSED when the last entry that the state has is another one in the log: the
 * two are of different clusters, or of different lives of one.
 */
export function checkHistory(
  { consistentIndex, term }: Pick<BackendMeta, 'consistentIndex' | 'term'>,
  entries: readonly Entry[],
): void {
  const entry = entries.find(({ index }) => index === consistentIndex);
  if (entry === undefined || term === 0 || entry.term === term) return;
  const ofLog = `that entry has term ${entry.term} in the WAL`;
  throw refused(`the backend ends with entry ${consistentIndex} of term ${term}, but ${ofLog}`);
}

function refused(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
