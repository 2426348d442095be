/** Startup checks of the WAL: which member it belongs to, and whether the backend matches it. */
import type { LogIndex } from '../../base/ids.ts';
import type { BackendMeta } from '../../mvcc/index.ts';
import { type Entry, WalMetadata, WireError } from '../../pb/index.ts';
import { ServerError } from '../cluster/server-error.ts';

/** The database does not go with this WAL. It may go with one in another directory. */
export class WalMismatchError extends ServerError {}

/**
 * The backend has applied entries that the WAL lacks. It is intact, but no member can start on it.
 */
export class StateAheadError extends WalMismatchError {}

/**
 * Decodes the member and cluster ID from the metadata record of a WAL segment. Throws
 * SERVER_START_REFUSED if that fails: the checksum was valid, so the record was written that way.
 */
export function walIdentity(metadata: Uint8Array): WalMetadata {
  try {
    return WalMetadata.decode(metadata);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `failed to decode the member and cluster ID in the WAL: ${error.message}`;
    throw new ServerError('SERVER_START_REFUSED', message, error);
  }
}

/**
 * Throws SERVER_START_REFUSED unless the WAL covers the backend's consistent index, `applied`. A
 * backend ahead of the WAL, or a gap between them, means that acknowledged writes are lost.
 */
export function checkWalCoversBackend(
  applied: LogIndex,
  log: { readonly begins: LogIndex; readonly last: LogIndex },
): void {
  if (applied > log.last) {
    const text = `the backend has applied entry ${applied}, but the WAL ends at entry ${log.last}`;
    throw new StateAheadError('SERVER_START_REFUSED', text);
  }
  if (applied < log.begins) {
    throw startupError(
      `the WAL starts after entry ${log.begins}, but the backend ends at entry ${applied}`,
    );
  }
}

/**
 * Throws SERVER_START_REFUSED if the backend's last entry has a different term in the WAL. The two
 * then come from different clusters, or from different histories of one.
 */
export function checkHistory(
  { consistentIndex, term }: Pick<BackendMeta, 'consistentIndex' | 'term'>,
  entries: readonly Entry[],
): void {
  const entry = entries.find(({ index }) => index === consistentIndex);
  if (entry === undefined || term === 0 || entry.term === term) return;
  const ofLog = `that entry has term ${entry.term} in the WAL`;
  throw startupError(
    `the backend ends with entry ${consistentIndex} of term ${term}, but ${ofLog}`,
  );
}

function startupError(message: string): ServerError {
  return new WalMismatchError('SERVER_START_REFUSED', message);
}
