import { existsSync, statfsSync } from 'node:fs';
import { resolve } from 'node:path';
import { messageOf } from '../../base/error-text.ts';
import type { MemberId } from '../../base/ids.ts';
import { processPorts } from '../../etcdutl/commands/process-ports.ts';
import { SILENT } from '../../etcdutl/offline/current-state.ts';
import { InUseError } from '../../etcdutl/offline/errors.ts';
import { openOwn } from '../../etcdutl/offline/export/migrate-own.ts';
import { dataDirPaths, layoutOf } from '../../etcdutl/offline/open-data-dir.ts';
import { readOnlyPorts } from '../../etcdutl/offline/read-only.ts';
import { readStoppedLog } from '../../etcdutl/offline/stopped-log.ts';
import type { ClusterFacts } from '../../member/cluster/apply-differences.ts';
import { ServerError } from '../../member/cluster/server-error.ts';
import type { Membership } from '../../member/cluster/stored-membership.ts';
import type { Config } from '../../member/config/config.ts';
import { EtcdDbFiles } from '../../member/data-dir/etcd-db-files.ts';
import { missingWal, newestSnapshot } from '../../member/data-dir/open-storage.ts';
import { checkNotSeparate } from '../../member/data-dir/separate-cluster.ts';
import { advise, hasOtherWal } from '../../member/data-dir/start-advice.ts';
import { checkTakeOver } from '../../member/data-dir/take-over.ts';
import { clusterFactsIn } from '../../member/data-dir/take-over-peers.ts';
import { checkNotUnfinished } from '../../member/data-dir/unfinished-directory.ts';
import { linuxFileLocks } from '../../server/platform/files/linux-file-locks.ts';
import { WalError, walExists } from '../../wal/index.ts';
import { warnOfAlarms } from '../start/preconditions.ts';
import { walDirectory as walDirectoryOf } from '../start/storage.ts';
import { checkDiskSpace, checkMemory, checkQuota } from './check-resources.ts';
import { measureDatabase, readDatabase } from './database-size.ts';
import { ReadOnlyFiles, readConsistently } from './live-files.ts';
import type { Report } from './report.ts';

const ENABLED_UNIT = '/etc/systemd/system/multi-user.target.wants/etcd-ts.service';

export interface EtcdData extends ClusterFacts {
  readonly local: MemberId;
  readonly membership: Membership;
}

/** Checks the data directory. `empty` if it has no WAL; undefined if it has no etcd database to import. */
export async function checkData(
  config: Config,
  report: Report,
): Promise<EtcdData | 'empty' | undefined> {
  const files = new ReadOnlyFiles();
  const ports = { files, logger: report.logger };
  const memberDirectory = resolve(config.dataDir, 'member');
  const paths = {
    walDirectory: walDirectoryOf(config),
    snapshotDirectory: `${memberDirectory}/snap`,
  };
  checkNotUnfinished({ dataDir: config.dataDir, walDir: paths.walDirectory }, files);
  const etcdDb = EtcdDbFiles.find(paths.snapshotDirectory, files, report.logger);
  const isEtcdRunning =
    etcdDb !== undefined && linuxFileLocks.lockedByOthers([etcdDb.database]).length > 0;
  const hasWal = walExists(files, paths.walDirectory);
  const hasBackend = files.stat(`${memberDirectory}/kv`) !== undefined && !isEtcdRunning;
  const isRunning = hasBackend && (await checkBackend(config, report));
  const found = await readConsistently(() => {
    if (!hasWal && (isRunning || hasOtherWal(memberDirectory, paths.walDirectory, files)))
      throw missingWal(memberDirectory, paths.walDirectory);
    if (hasBackend) return undefined;
    if (!hasWal && etcdDb !== undefined && etcdDb.fingerprint.index > 0)
      throw missingWal(etcdDb.database, paths.walDirectory);
    if (!hasWal) return undefined;
    return checkTakeOver(
      { ...config, ...paths, etcdDb, snapshot: newestSnapshot(paths, ports) },
      ports,
    );
  }).catch((error: unknown) => {
    advise(error, { dataDir: resolve(config.dataDir), walDir: paths.walDirectory }, files);
    throw error;
  });
  if (hasWal) await readConsistently(() => checkLog(config, files, report));
  // A start that fails in an existing `member` directory leaves an empty backend there.
  if (hasBackend) return hasWal ? undefined : 'empty';
  if (found === undefined) {
    const result = hasWal ? 'replay its whole WAL' : 'start as a new member';
    report.warn(`data: ${memberDirectory} has no database, so etcd-ts would ${result}`);
    report.skip(
      hasWal ? 'data: the WAL, and the disk and memory that it needs' : 'disk: free space',
    );
    return hasWal ? undefined : 'empty';
  }
  const { path, local, membership } = found;
  const size = await measureDatabase(path);
  const counts = `keys: ${size.keys - size.deletions}, revisions: ${size.revisions}, leases: ${size.leases}`;
  report.ok(`data: ${path} matches the WAL (${counts})`);
  const { bavail, bsize } = statfsSync(memberDirectory);
  checkDiskSpace(size, bavail * bsize, report);
  checkMemory(size, config.memory, report);
  checkQuota(size, config.quotaBackendBytes, report);
  const facts = await readDatabase(path, clusterFactsIn);
  warnOfAlarms(facts.alarms, report.logger);
  if (isEtcdRunning && existsSync(ENABLED_UNIT))
    report.warn(
      "service: etcd-ts.service is enabled, and can take over the data at etcd's next stop; disable it until this member's turn",
    );
  return { local, membership, ...facts };
}

/**
 * Opens `member/kv` and the WAL as a start does, but on a shadow, and with files that drop all writes.
 * Resolves to true if that is impossible because the member is running.
 */
async function checkBackend(config: Config, report: Report): Promise<boolean> {
  const paths = dataDirPaths(resolve(config.dataDir), walDirectoryOf(config));
  const ports = readOnlyPorts({ ...processPorts(), logger: SILENT });
  report.skip(
    'data: its integrity (use etcdutl-ts check), the memory that it needs, and its alarms',
  );
  try {
    // A start would import etcd's database again, which is too much for a temporary directory.
    if ((await layoutOf(paths, ports)) === 'etcd') {
      report.warn(`data: not checked, since both etcd and etcd-ts have run on ${paths.member}`);
    } else {
      await (await openOwn({ paths }, ports)).backend.close();
      report.ok(`data: ${paths.kv} matches the WAL`);
    }
    return false;
  } catch (error) {
    if (error instanceof ServerError) throw error;
    report.warn(`data: not checked: ${messageOf(error)}`);
    return error instanceof InUseError;
  }
}

function checkLog(config: Config, files: ReadOnlyFiles, { logger }: Report): void {
  const paths = dataDirPaths(resolve(config.dataDir), walDirectoryOf(config));
  try {
    checkNotSeparate(
      config,
      { ...readStoppedLog(paths, files), directory: paths.wal },
      { files, logger },
    );
  } catch (error) {
    // The other checks report a corrupt WAL, or say that they could not read it.
    if (!(error instanceof WalError)) throw error;
  }
}
