/** Reads a stopped member's WAL as at startup, but without modifying it. */

import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Snapshot } from '../../pb/index.ts';
import {
  decodeSnapshotFile,
  readWal,
  startSnapshot,
  validSnapshots,
  type WalContents,
  WalError,
} from '../../wal/index.ts';
import type { DataDirPaths } from './open-data-dir.ts';

export interface StoppedLog extends WalContents {
  /** The snapshot that `entries` follow, if any. It has no `data` if its .snap file is missing. */
  readonly snapshot: Snapshot | undefined;
}

/** Throws WalError and FileError. */
export function readStoppedLog(paths: DataDirPaths, files: FileSystem): StoppedLog {
  const { wal: directory } = paths;
  const recorded = validSnapshots(files, directory);
  const file = readIntactSnapshots(paths, files).findLast(({ metadata: { index, term } }) =>
    recorded.some((id) => id.index === index && id.term === term),
  );
  const snapshot = startSnapshot({ files, directory }, recorded, file);
  const { index, term } = snapshot?.metadata ?? { index: 0, term: 0 };
  return { ...readWal({ files, directory, start: { index, term } }), snapshot };
}

const SNAPSHOT_NAME = /^[0-9a-f]{16}-[0-9a-f]{16}\.snap$/;

/** Reads the .snap files, oldest first. Corrupt files are skipped, as at startup. */
function readIntactSnapshots({ snapshots }: DataDirPaths, files: FileSystem): Snapshot[] {
  const names = files.stat(snapshots) === undefined ? [] : files.list(snapshots);
  return names
    .filter((name) => SNAPSHOT_NAME.test(name))
    .flatMap((name) => {
      try {
        return [decodeSnapshotFile(files.readFile(`${snapshots}/${name}`))];
      } catch (error) {
        if (!(error instanceof WalError)) throw error;
        return [];
      }
    });
}
