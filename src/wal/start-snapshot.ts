import type { FileSystem } from '../base/ports/file-system.ts';
import { Snapshot, type WalSnapshot } from '../pb/index.ts';
import { readWal } from './open-wal.ts';
import { WalError, type WalErrorCode } from './wal-error.ts';

/**
 * Errors that mean that the WAL was purged, or continued from a leader's snapshot, after the given
 * snapshot.
 */
const SNAPSHOT_TOO_OLD: ReadonlySet<WalErrorCode> = new Set<WalErrorCode>([
  'WAL_NO_SEGMENT',
  'WAL_SNAPSHOT_NOT_FOUND',
  'WAL_SNAPSHOT_MISMATCH',
  'WAL_GAP',
]);

/**
 * Chooses the snapshot to read the WAL from; undefined means from its first entry.
 *
 * Prefers `file`, the newest `.snap` file among the `recorded` snapshots, if the WAL can be read
 * from there, because only a file contains the v2 store. Otherwise uses the newest snapshot record,
 * without `data`, as etcd 3.7 does. Records written by etcd 3.4 have no ConfState, and cannot
 * replace a file. Throws WalError.
 */
export function startSnapshot(
  wal: { readonly files: FileSystem; readonly directory: string },
  recorded: readonly WalSnapshot[],
  file: Snapshot | undefined,
): Snapshot | undefined {
  const start = file?.metadata ?? { index: 0, term: 0 };
  const newest = recorded.at(-1);
  if (newest?.confState === undefined || newest.index <= start.index) return file;
  try {
    readWal({ ...wal, start });
    return file;
  } catch (error) {
    if (!(error instanceof WalError) || !SNAPSHOT_TOO_OLD.has(error.code)) throw error;
    return Snapshot.create({ metadata: { ...newest, confState: newest.confState } });
  }
}
