import { existsSync, statfsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { MemberId } from '../../base/ids.ts';
import type { ClusterFacts } from '../../member/cluster/apply-differences.ts';
import type { Membership } from '../../member/cluster/stored-membership.ts';
import type { Config } from '../../member/config/config.ts';
import { EtcdDbFiles } from '../../member/data-dir/etcd-db-files.ts';
import { missingWal, newestSnapshot } from '../../member/data-dir/open-storage.ts';
import { checkTakeOver } from '../../member/data-dir/take-over.ts';
import { clusterFactsIn } from '../../member/data-dir/take-over-peers.ts';
import { checkNotUnfinished } from '../../member/data-dir/unfinished-directory.ts';
import { linuxFileLocks } from '../../server/platform/files/linux-file-locks.ts';
import { walExists } from '../../wal/index.ts';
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
  if (files.stat(`${memberDirectory}/kv`) !== undefined && !isEtcdRunning) {
    report.warn(
      `data: not checked, since etcd-ts has run on ${memberDirectory}; use etcdutl-ts check`,
    );
    report.skip('data: its integrity, the memory that it needs, and its alarms');
    // A start that fails in an existing `member` directory leaves an empty backend there.
    return hasWal ? undefined : 'empty';
  }
  const found = await readConsistently(() => {
    if (!hasWal && etcdDb !== undefined && etcdDb.fingerprint.index > 0)
      throw missingWal(etcdDb.database, paths.walDirectory);
    if (!hasWal) return undefined;
    return checkTakeOver(
      { ...config, ...paths, etcdDb, snapshot: newestSnapshot(paths, ports) },
      ports,
    );
  });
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
