/**
 * Changes the schema version of an etcd data directory. Like `etcdutl migrate`, whose messages it
 * uses, it sets or removes the `storageVersion` row.
 *
 * It also handles two cases that etcdutl ignores. A server does not start if the cluster version is
 * above its own, so the cluster version is lowered too, provided that no other member relies on it.
 * And etcd 3.7 exits on the v2 entries that 3.5 leaves in the WAL, so a new snapshot makes replay
 * start after them.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import { utf8Text } from '../../../base/utf8.ts';
import { CLUSTER_VERSION_KEY } from '../../../member/cluster/stored-membership.ts';
import {
  compareVersions,
  isLower,
  parseVersion,
  type Version,
  versionText,
} from '../../../member/cluster/versions.ts';
import { readAnyFacts } from '../../../member/state-transfer/snapshot-facts.ts';
import {
  type DatabaseEdits,
  writeDatabase,
} from '../../../member/state-transfer/write-database.ts';
import { type Entry, EntryType } from '../../../pb/index.ts';
import { OfflineError } from '../errors.ts';
import { type DataDirPaths, type EtcdState, openStoppedState, textRows } from '../open-data-dir.ts';
import { readStoppedLog, type StoppedLog } from '../stopped-log.ts';
import {
  downgradeFirstError,
  type MigrateOptions,
  type MigratePorts,
  migrateOwn,
  removeLeftOvers,
  unfinishedPath,
} from './migrate-own.ts';
import {
  checkEntries,
  checkMigrationPath,
  clusterEdits,
  hasUnreadable,
  IMPLICIT_STORAGE_VERSION,
  minorsTo,
  schemaEdits,
  shortText,
} from './target-version.ts';

/**
 * Migrates a directory with etcd's layout (`layoutOf`) to schema version `target`. Rejects with I/O
 * errors, and with OFFLINE_REFUSED if the schema is too old to identify. Unless forced, also
 * rejects if there is no migration path, the WAL has entries that the target cannot apply, or a
 * multi-member cluster's version is above the target.
 */
export async function migrateEtcd(options: MigrateOptions, ports: MigratePorts): Promise<void> {
  if ((await changeRows(options, ports)) === 'needs snapshot') await migrateOwn(options, ports);
}

/** Changes nothing and returns `needs snapshot` if the target must not replay the current WAL. */
async function changeRows(
  options: MigrateOptions,
  ports: MigratePorts,
): Promise<'done' | 'needs snapshot'> {
  const { paths, target, force } = options;
  const { files, logger } = ports;
  const state = await openStoppedState(paths, ports);
  try {
    if (state.layout !== 'etcd') return 'done';
    const current = await schemaOf(state);
    const cluster = await clusterAbove(state, target);
    if (cluster === undefined && compareVersions(current, target) === 0) {
      removeLeftOvers(paths, files);
      logger.info('storage version up-to-date', { 'storage-version': shortText(current) });
      return 'done';
    }
    const log = readLog(paths, files);
    const change = cluster === undefined ? upgradeScope(log, target) : downgradeScope(cluster, log);
    const planError =
      findPlanError(log.entries, current, target) ??
      (change === 'none' ? downgradeFirstError(cluster?.version, target) : undefined);
    if (planError !== undefined) {
      if (!force) throw planError;
      logger.info('normal migrate failed, trying with force', { error: planError });
    } else if (change === 'all') return 'needs snapshot';
    const schema = schemaEdits(target);
    const edits = change === 'rows' ? new Map([...schema, ...clusterEdits(target)]) : schema;
    removeLeftOvers(paths, files);
    await rewrite(state, edits, files);
    if (planError === undefined) {
      for (const step of minorsTo(current, target))
        logger.info('updated storage version', { 'new-storage-version': versionText(step) });
    } else logger.warn('forcefully set storage version', { 'storage-version': shortText(target) });
    return 'done';
  } finally {
    await state.close();
  }
}

async function schemaOf({ source }: EtcdState): Promise<Version> {
  const meta = await textRows(source, 'meta');
  const named = meta.get('storageVersion');
  const version = named === undefined ? undefined : parseVersion(utf8Text(named) ?? '');
  if (version !== undefined) return version;
  if (meta.get('term')?.some((byte) => byte !== 0) === true) return IMPLICIT_STORAGE_VERSION;
  throw offlineError('missing term information');
}

interface ClusterAbove {
  readonly version: string;
  /** The member count and the consistent index of the database. */
  readonly members: number;
  readonly index: LogIndex;
}

/** Undefined unless the cluster version is above `target`, which keeps `target` from starting. */
async function clusterAbove(
  { source }: EtcdState,
  target: Version,
): Promise<ClusterAbove | undefined> {
  const row = (await textRows(source, 'cluster')).get(utf8Text(CLUSTER_VERSION_KEY) ?? '');
  const version = row === undefined ? undefined : utf8Text(row);
  if (version === undefined || !isLower(versionText(target), version)) return undefined;
  const { index } = readAnyFacts([(await textRows(source, 'meta')).get('consistent_index')]);
  return { version, members: (await textRows(source, 'members')).size, index };
}

/** What must change if `target` is at or above the cluster version; `all` needs a new snapshot. */
function upgradeScope({ entries }: StoppedLog, target: Version): 'schema' | 'all' {
  return hasUnreadable(entries, target) ? 'all' : 'schema';
}

/** The term of a WAL written by `snapshot restore`. Any start raises the term. */
const TERM_RESTORED = 1;

/**
 * What must change to lower the cluster version:
 *
 * - `rows`: two database rows, after a restore, when no member has announced the version yet
 * - `all`: in a single-member cluster, where the WAL and the snapshot record the version too
 * - `none`: not possible, since one of several members cannot downgrade alone
 */
function downgradeScope(
  { members, index }: ClusterAbove,
  { hardState, entries }: StoppedLog,
): 'rows' | 'all' | 'none' {
  if (hardState.term === TERM_RESTORED) return 'rows';
  const isChange = (entry: Entry): boolean =>
    entry.index > index && entry.type !== EntryType.EntryNormal;
  return members === 1 && !entries.some(isChange) ? 'all' : 'none';
}

/** The reason why the schema cannot be changed to `target`; undefined when it can. */
function findPlanError(
  entries: readonly Entry[],
  current: Version,
  target: Version,
): OfflineError | undefined {
  try {
    checkMigrationPath(current, target);
    if (compareVersions(target, current) < 0) checkEntries(entries, target, 'marked');
    return undefined;
  } catch (error) {
    if (error instanceof OfflineError) return error;
    throw error;
  }
}

/** Reads the WAL from the newest snapshot on, which is what the target version would replay. */
function readLog(paths: DataDirPaths, files: FileSystem): StoppedLog {
  try {
    return readStoppedLog(paths, files);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw offlineError(`failed to read wal: ${error.message}`, error);
  }
}

/** Writes an edited copy of the database, then renames it over the original. */
async function rewrite(
  { source, paths }: EtcdState,
  edits: DatabaseEdits,
  files: FileSystem,
): Promise<void> {
  const unfinished = unfinishedPath(paths);
  const file = files.open(unfinished, 'create');
  try {
    await writeDatabase(source, edits, file);
  } catch (error) {
    files.remove(unfinished);
    throw error;
  } finally {
    file.close();
  }
  files.rename(unfinished, paths.database);
  files.syncDirectory(paths.snapshots);
}

function offlineError(message: string, cause?: unknown): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message, cause);
}
