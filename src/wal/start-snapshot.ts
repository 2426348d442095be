import type { FileSystem } from '../base/ports/file-system.ts';
import { Snapshot, type WalSnapshot } from '../pb/index.ts';
import { readWal } from './open-wal.ts';
import { WalError, type WalErrorCode } from './wal-error.ts';

/** What reading reports when the WAL was purged, or continued from a leader's snapshot, since then. */
const STARTS_LATER: ReadonlySet<WalErrorCode> = new Set<WalErrorCode>([
  'WAL_NO_SEGMENT',
  'WAL_SNAPSHOT_NOT_FOUND',
  'WAL_SNAPSHOT_MISMATCH',
  'WAL_GAP',
]);

/**
 * The snapshot to read the WAL from; undefined means its first entry.
 *
 * That is `file`, the newest `.snap` file among the `recorded` snapshots, as long as the WAL can be
 * read from there: only a file has the v2 store. Otherwise it is the newest record, without `data`,
 * as in etcd 3.7. Records of etcd 3.4 have no voters, and cannot replace a file. Throws WalError.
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
    if (!(error instanceof WalError) || !STARTS_LATER.has(error.code)) throw error;
    return Snapshot.create({ metadata: { ...newest, confState: newest.confState } });
  }
}
