/**
 * Turns one of our data directories into a real etcd's, in place: the same member of the same
 * cluster, with its ids, members, revisions, leases, users and alarms. The log stays: it has the
 * member's vote, and entries that may not be committed yet. A new snapshot at the last applied
 * entry lets a start begin behind all that is in the state. README.md has the order of the steps.
 */

import type { FileSystem } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { BboltFile } from '../../../bbolt/index.ts';
import { type HardState, Snapshot } from '../../../pb/index.ts';
import {
  encodeBatch,
  type LogCommand,
  LogSession,
  SnapshotFiles,
  validSnapshots,
} from '../../../wal/index.ts';
import { leftoverLogs } from '../../backend/leftover-logs.ts';
import { keptStates, openStateDir, stageState } from '../../backend/state-dir.ts';
import { type Membership, storedMembership } from '../../cluster/stored-membership.ts';
import { v2StoreJson } from '../../cluster/v2-store-json.ts';
import { isLower, parseVersion, type Version, versionText } from '../../cluster/versions.ts';
import { backendSource } from '../../snapshot/backend-source.ts';
import { type DatabaseEdits, writeDatabase } from '../../snapshot/write-database.ts';
import { type OpenedStorage, openStorage } from '../../storage/open-storage.ts';
import { setV2BackupGuard } from '../../storage/v2-backup-guard.ts';
import { OfflineError } from '../errors.ts';
import type { DataDirPaths } from '../open-data-dir.ts';
import type { StoppedPorts } from '../ports.ts';
import { checkPages } from '../snapshot-status.ts';
import { type CaughtUp, catchUp } from './catch-up.ts';
import {
  checkEntries,
  checkWay,
  clusterEdits,
  minorsTo,
  schemaEdits,
  shortText,
  VERSION_UNNAMED,
} from './target-version.ts';

export interface MigrateOptions {
  readonly paths: DataDirPaths;
  readonly target: Version;
  /** Goes on although the log has entries that servers of the target version cannot apply. */
  readonly force: boolean;
  /** Size of the log's segments; tests use a small one. */
  readonly segmentBytes?: number;
}

export interface MigratePorts extends StoppedPorts {
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * The directory must be one of ours (`layoutOf`). Rejects with OFFLINE_REFUSED when a member of the
 * target version could not go on with it, and with what a start and the disk reject with. After a
 * failure the directory is still one of ours.
 */
export async function migrateOwn(options: MigrateOptions, ports: MigratePorts): Promise<void> {
  const { paths, target, force } = options;
  const { files, logger } = ports;
  checkWay(VERSION_UNNAMED, target);
  const storage = await openOwn(options, ports);
  const { backend } = storage;
  let previousVersion: string | undefined;
  try {
    const caughtUp = await catchUp(storage, ports);
    const found = await storedMembership(backend);
    previousVersion = found.version;
    const { membership, edits } = adapted(found, caughtUp, target);
    if (!force) checkEntries(caughtUp.unsure, target, 'set');
    removeLeftOvers(paths, files);
    setV2BackupGuard(paths.snapshots, false, ports);
    // It is never newer than the backend, and the new file may need its space.
    removeIfThere(paths.database, paths.snapshots, files);
    beginLogBehind(storage, { caughtUp, membership }, options, ports);
    logger.info('writing the database file', {
      path: paths.database,
      'consistent-index': caughtUp.place.index,
    });
    const unfinished = unfinishedPath(paths);
    await writeFile(unfinished, storage, edits, ports);
    files.rename(unfinished, paths.database);
    files.syncDirectory(paths.snapshots);
    files.rename(paths.kv, formerPath(paths));
    files.syncDirectory(paths.member);
  } finally {
    await backend.close();
  }
  removeLeftOvers(paths, files);
  if (previousVersion === versionText(target)) {
    logger.info('storage version up-to-date', { 'storage-version': shortText(target) });
  } else logger.info('updated storage version', { 'new-storage-version': versionText(target) });
}

/** Opens one of our directories as a start does: locks it, repairs the log, opens the state. */
export function openOwn(
  { paths, segmentBytes }: Pick<MigrateOptions, 'paths' | 'segmentBytes'>,
  { openBackend, ...ports }: MigratePorts,
): Promise<OpenedStorage> {
  const { files } = ports;
  const segments = segmentBytes === undefined ? {} : { segmentBytes };
  const noLog = (): Promise<never> =>
    Promise.reject(new OfflineError('OFFLINE_REFUSED', `no WAL found in ${paths.wal}`));
  return openStorage(
    { ...segments, dataDir: paths.dataDir, walDir: paths.wal, identity: noLog },
    {
      ...ports,
      openBackend: (folder) => openStateDir(folder, files, openBackend),
      leftovers: (folder) => leftoverLogs(folder, files),
      keptStates: (folder) => keptStates(folder, files, openBackend),
      stageBackend: (folder) => stageState(folder, files, openBackend),
    },
  );
}

interface Adapted {
  readonly membership: Membership;
  readonly edits: DatabaseEdits;
}

/**
 * Fits version and schema to servers of the target. A member that is alone takes its cluster down
 * to a lower version; one of several shares the version with others, so the cluster must have gone
 * down before. Throws OFFLINE_REFUSED when it has not.
 */
function adapted(found: Membership, { isAlone }: CaughtUp, target: Version): Adapted {
  const version = versionText(target);
  const schema = schemaEdits(target);
  if (!isLower(version, found.version)) return { membership: found, edits: schema };
  if (!isAlone) throw standsAbove(found.version, target);
  const membership = { ...found, version, downgradeTarget: undefined };
  return { membership, edits: new Map([...schema, ...clusterEdits(target)]) };
}

/** Why one of several members cannot go below the version of their cluster. */
export function standsAbove(version: string | undefined, target: Version): OfflineError {
  const stands = `the cluster is at version ${version}, at which etcd ${versionText(target)} cannot start`;
  const steps = minorsTo(parseVersion(version ?? '') ?? target, target);
  const advice = steps.map((step) => `etcdctl downgrade enable ${shortText(step)}`).join(', then ');
  const message = `${stands}: downgrade the cluster first (${advice})`;
  const hint =
    'without a running cluster, use etcdutl-ts snapshot save, restore that file for each member, and migrate the new directories';
  return Object.assign(new OfflineError('OFFLINE_REFUSED', message), { hint });
}

/**
 * Writes a snapshot at the last applied entry, with the members in its document, so that a start of
 * etcd, and of ours, begins behind that entry.
 */
function beginLogBehind(
  storage: OpenedStorage,
  { caughtUp, membership }: { caughtUp: CaughtUp; membership: Membership },
  { paths, segmentBytes }: MigrateOptions,
  { files, logger }: MigratePorts,
): void {
  const { place } = caughtUp;
  const data = utf8Bytes(v2StoreJson(membership));
  const snapshot = Snapshot.create({ data, metadata: place });
  const segments = segmentBytes === undefined ? {} : { segmentBytes };
  const { position, snapshotDirectory } = storage;
  const log = new LogSession({ ...segments, files, logger, position, snapshotDirectory });
  const commands: LogCommand[] = [];
  const hardState = reaching(storage.hardState, place);
  if (hardState !== storage.hardState)
    commands.push({ kind: 'append', batch: encodeBatch([], hardState) });
  const isRecorded = validSnapshots(files, paths.wal).some(
    ({ index, term }) => index === place.index && term === place.term,
  );
  // A second record of one snapshot would cut off the entries between the two.
  if (isRecorded) new SnapshotFiles({ files, logger, directory: snapshotDirectory }).save(snapshot);
  else commands.push({ kind: 'snapshot', bytes: Snapshot.encode(snapshot) });
  log.execute([...commands, { kind: 'close' }], () => undefined);
}

/** The hard state with a commit index that covers `place`; the log may store that index late. */
function reaching(hardState: HardState, { index, term }: CaughtUp['place']): HardState {
  if (hardState.commit >= index && hardState.term >= term) return hardState;
  const commit = Math.max(hardState.commit, index);
  if (hardState.term >= term) return { ...hardState, commit };
  return { term, vote: 0n, commit };
}

async function writeFile(
  path: string,
  { backend }: OpenedStorage,
  edits: DatabaseEdits,
  { files, yieldTurn }: MigratePorts,
): Promise<void> {
  const file = files.open(path, 'create');
  try {
    await writeDatabase(backendSource(backend), edits, file);
    // The former state is removed next, so the database is read back before.
    await checkPages(BboltFile.open(file), yieldTurn);
  } finally {
    file.close();
  }
}

/**
 * The new database until it is whole. A start of etcd removes files in `snap` that begin with
 * `tmp`.
 */
export function unfinishedPath({ snapshots }: DataDirPaths): string {
  return `${snapshots}/tmp-migrated-db`;
}

/** Our former state, renamed once the database has taken its place, until it is removed. */
function formerPath({ member }: DataDirPaths): string {
  return `${member}/kv.migrated`;
}

/** Removes what an interrupted run has left under these two names. */
export function removeLeftOvers(paths: DataDirPaths, files: FileSystem): void {
  removeIfThere(unfinishedPath(paths), paths.snapshots, files);
  removeIfThere(formerPath(paths), paths.member, files);
}

/** Removes a file or directory inside `folder`, so that no power loss brings it back. */
function removeIfThere(path: string, folder: string, files: FileSystem): void {
  if (files.stat(path) === undefined) return;
  files.removeTree(path);
  files.syncDirectory(folder);
}
