/** Rejects a migration before the backend is opened, since even opening LevelDB rewrites files. */
import { CodedError } from '../../../base/coded-error.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import type { Cluster } from '../../../member/cluster/cluster.ts';
import { isLower, versionText } from '../../../member/cluster/versions.ts';
import { EtcdDbFiles } from '../../../member/data-dir/etcd-db-files.ts';
import { MembershipReplay } from '../../../member/data-dir/membership-replay.ts';
import { missingWal } from '../../../member/data-dir/open-storage.ts';
import { walIdentity } from '../../../member/data-dir/wal-checks.ts';
import { walExists } from '../../../wal/index.ts';
import type { DataDirPaths } from '../open-data-dir.ts';
import { readStoppedLog } from '../stopped-log.ts';
import { downgradeFirstError, type MigrateOptions, type MigratePorts } from './migrate-own.ts';
import { checkMigrationPath, IMPLICIT_STORAGE_VERSION } from './target-version.ts';

/** Throws only if the migration is certain to fail. Checks that need the backend run later. */
export function checkMigration(
  { paths, target, force }: MigrateOptions,
  ports: MigratePorts,
): void {
  const { files, logger } = ports;
  if (files.stat(paths.kv) === undefined) return;
  checkHasWal(paths, files);
  const database = EtcdDbFiles.find(paths.snapshots, files, logger);
  // If etcd has run since, the directory may be etcd's, whose checks `force` overrides.
  if (force && unlessUnreadable(() => database?.isUntouchedCopy) === false) return;
  if (!force) checkMigrationPath(IMPLICIT_STORAGE_VERSION, target);
  const cluster = unlessUnreadable(() => clusterAtWalEnd(paths, files));
  if (cluster !== undefined && !cluster.isAlone && isLower(versionText(target), cluster.version))
    throw downgradeFirstError(cluster.version, target);
}

/** Throws if a directory of etcd-ts has no WAL, which usually means a wrong `--wal-dir`. */
export function checkHasWal(paths: DataDirPaths, files: FileSystem): void {
  if (files.stat(paths.kv) !== undefined && !walExists(files, paths.wal))
    throw missingWal(paths.kv, paths.wal);
}

function clusterAtWalEnd(paths: DataDirPaths, files: FileSystem): Cluster {
  const { metadata, snapshot, entries } = readStoppedLog(paths, files);
  const { nodeID: local, clusterID: cluster } = walIdentity(metadata);
  const replay = new MembershipReplay({ cluster, local, dropsV2Content: true }, snapshot);
  for (const entry of entries) replay.apply(entry);
  return replay.cluster;
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof CodedError) return undefined;
    throw error;
  }
}
