/** Phase 4: locks and opens the backend and the WAL, and writes a new member's first entries. */

import { resolve } from 'node:path';
import { isCorruption } from '../../base/ports/backend.ts';
import { entriesBeforeSnapshot } from '../../features/backup/stored-entries.ts';
import { MAINTENANCE_LOGGER } from '../../features/feature.ts';
import { checkDisk } from '../../features/self-healing/disk-check.ts';
import { type ClusterMember, hexId } from '../../member/cluster/member.ts';
import type { Config } from '../../member/config/config.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import { bootstrap } from '../../member/data-dir/bootstrap.ts';
import { forceNewCluster } from '../../member/data-dir/force-new-cluster.ts';
import { type OpenedStorage, openStorage } from '../../member/data-dir/open-storage.ts';
import { checkNotSeparate } from '../../member/data-dir/separate-cluster.ts';
import { BackendMeters } from '../../member/meters/disk-meters.ts';
import type { Entry } from '../../pb/index.ts';
import { importJobs } from '../../server/disk-backend/jobs/import-job.ts';
import { leftoverLogs } from '../../server/disk-backend/leftover-logs.ts';
import { PackedBackend } from '../../server/disk-backend/rows/packed-backend.ts';
import {
  keptStates,
  type OpenBackend,
  openStateDir,
  stageState,
} from '../../server/disk-backend/state-dir.ts';
import type { DiskMeters } from '../../server/metrics-page/disk-series.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { linuxFileLocks } from '../../server/platform/files/linux-file-locks.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { WalLock } from '../../server/platform/files/wal-lock.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import type { LogWriter } from '../../wal/index.ts';
import type { Planned } from './plan.ts';
import { takeOverCheck } from './preconditions.ts';

export interface Stored extends Planned {
  readonly storage: OpenedStorage;
  readonly log: LogWriter;
  readonly disk: DiskMeters;
  /** The peers of a new member, whose conf changes may not be in its log yet. */
  readonly others: readonly ClusterMember[];
  /** The entries in the WAL at the start, for continuous backup; empty if that is disabled. */
  readonly walEntries: Entry[];
  /** Called when the backend finds corrupt data in the background. */
  readonly corruptionListeners: ((error: unknown) => void)[];
  /** Takes the backend and the WAL off the close stack. The caller must then close them. */
  readonly takeOwnership: () => void;
}

export async function openDataDirectory(planned: Planned): Promise<Stored> {
  const { config, attempt, logger, walThread: log } = planned;
  const { stack } = attempt;
  const disk = { wal: log.meters, backend: new BackendMeters() };
  const corruptionListeners: Stored['corruptionListeners'] = [];

  const lock = new WalLock(walDirectory(config), logger.named('storage'));
  // Released last, so that etcd cannot start and open the database while the stop is replacing it.
  stack.push(() => lock.release());
  lock.acquire();
  const opened = await openFiles(planned, { disk, corruptionListeners });
  const disownBackend = stack.push(() => opened.backend.close());
  // A second attempt, because a new member had no WAL to lock at the first.
  lock.acquire();
  logOpened(planned, opened);
  const files = new NodeFileSystem();
  const older =
    config.backup &&
    entriesBeforeSnapshot(opened, { files, logger: logger.named(MAINTENANCE_LOGGER) });

  log.open(opened, lock);
  const disownLog = stack.push(() => new Promise((closed) => log.close(closed)));
  const { storage, others } = await beginLog(planned, opened, log);
  return {
    ...planned,
    storage,
    log,
    disk,
    others,
    walEntries: older === undefined ? [] : [...older, ...storage.entries],
    corruptionListeners,
    takeOwnership: () => {
      disownLog();
      disownBackend();
    },
  };
}

export function walDirectory({ dataDir, walDir }: Config): string {
  return resolve(walDir || `${dataDir}/member/wal`);
}

function openFiles(
  { config, logger: serverLogger, bootstrapPlan, dialTls }: Planned,
  { disk, corruptionListeners }: Pick<Stored, 'disk' | 'corruptionListeners'>,
): Promise<OpenedStorage> {
  const logger = serverLogger.named('storage');
  const files = new NodeFileSystem(config);
  const openBackend: OpenBackend<PackedBackend> = (directory, mode) =>
    PackedBackend.open(directory, mode, {
      unsafeNoFsync: config.unsafeNoFsync,
      meters: disk.backend,
      keepsReserve: true,
      onKeyFileError: (error) => {
        logger.warn('failed to write a key file', { error });
        if (isCorruption(error)) for (const listener of corruptionListeners) listener(error);
      },
    });
  return openStorage(
    {
      ...config,
      dataDir: resolve(config.dataDir),
      walDir: config.walDir === '' ? undefined : walDirectory(config),
      checkLog: (log) => checkNotSeparate(config, log, { files, logger }),
      identity: () => bootstrapPlan(),
      checkNewVoter: takeOverCheck(config, new HttpRemoteCluster(dialTls)),
    },
    {
      files,
      logger,
      openBackend: (path) => openStateDir(path, files, openBackend),
      stageBackend: (path) => stageState(path, files, openBackend),
      openSnapshotReader: importJobs(logger),
      keptStates: (path) => keptStates(path, files, openBackend),
      leftovers: (path) => leftoverLogs(path, files),
      locks: linuxFileLocks,
      yieldTurn: () => new Promise((resume) => realScheduler.defer(resume)),
    },
  );
}

function logOpened({ config, logger: serverLogger }: Planned, storage: OpenedStorage): void {
  const logger = serverLogger.named('storage');
  logger.info('opened storage', {
    'local-member-id': hexId(storage.member),
    'cluster-id': hexId(storage.cluster),
    'consistent-index': storage.meta.consistentIndex,
    'log-entries': storage.entries.length,
    'snapshot-index': storage.snapshot.index,
  });
  const { slowDiskThresholdMs } = config.selfHealing;
  if (slowDiskThresholdMs === 0) return;
  const files = new NodeFileSystem(config);
  checkDisk(walDirectory(config), slowDiskThresholdMs, { files, logger, clock: realClock });
}

/**
 * Bootstraps an empty WAL, or applies `--force-new-cluster` to an existing one. The initial cluster
 * flags are used only for an empty WAL.
 */
async function beginLog(
  { config, logger, bootstrapPlan }: Planned,
  opened: OpenedStorage,
  log: LogWriter,
): Promise<Pick<Stored, 'storage' | 'others'>> {
  if (opened.isNew) {
    const plan = await bootstrapPlan(opened);
    return { storage: await bootstrap(opened, plan, log), others: plan.others };
  }
  if (config.discovery !== undefined)
    logger.warn('discovery token is ignored since cluster already initialized');
  if (!config.forceNewCluster) return { storage: opened, others: [] };
  logger.info('forcing restart member', { 'local-member-id': hexId(opened.member) });
  const peerURLs = urlTexts(config.initialAdvertisePeerUrls);
  return { storage: await forceNewCluster(opened, peerURLs, log), others: [] };
}
