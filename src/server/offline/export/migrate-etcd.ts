/**
 * Changes the schema version of a real etcd's data directory, as `etcdutl migrate` does: row
 * `storageVersion` is set or removed, nothing else. Texts are etcdutl's.
 *
 * That is not always enough, and etcdutl says nothing of it. No server starts whose version is below
 * that of its cluster: here the cluster goes down as well, where nobody else is at its version. And
 * a server of 3.7 ends at what one of 3.5 has left in the log: here a new snapshot lets it begin
 * behind that.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import { utf8Text } from '../../../base/utf8.ts';
import { type Entry, EntryType } from '../../../pb/index.ts';
import { CLUSTER_VERSION_KEY } from '../../cluster/stored-membership.ts';
import {
  compareVersions,
  isLower,
  parseVersion,
  type Version,
  versionText,
} from '../../cluster/versions.ts';
import { readAnyFacts } from '../../snapshot/snapshot-facts.ts';
import { type DatabaseEdits, writeDatabase } from '../../snapshot/write-database.ts';
import { OfflineError } from '../errors.ts';
import { type DataDirPaths, type EtcdState, openStoppedState, textRows } from '../open-data-dir.ts';
import { readStoppedLog, type StoppedLog } from '../stopped-log.ts';
import {
  type MigrateOptions,
  type MigratePorts,
  migrateOwn,
  removeLeftOvers,
  standsAbove,
  unfinishedPath,
} from './migrate-own.ts';
import {
  checkEntries,
  checkWay,
  clusterEdits,
  hasUnreadable,
  minorsTo,
  schemaEdits,
  shortText,
  VERSION_UNNAMED,
} from './target-version.ts';

/**
 * Changes the schema of a real etcd's directory (`layoutOf`) to version `target`. Rejects with
 * OFFLINE_REFUSED when the schema is too old to tell its version; unless forced, also when there is
 * no way to the target, the log has entries that servers of the target cannot apply, or a cluster of
 * several members stands above the target. Rejects with what reading and writing the files rejects
 * with.
 */
export async function migrateEtcd(options: MigrateOptions, ports: MigratePorts): Promise<void> {
  if ((await changeRows(options, ports)) === 'not enough') await migrateOwn(options, ports);
}

/** Ends with `not enough`, and nothing changed, when the log has what the target must not read. */
async function changeRows(
  options: MigrateOptions,
  ports: MigratePorts,
): Promise<'done' | 'not enough'> {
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
    const log = logOf(paths, files);
    const change = cluster === undefined ? changeAbove(log, target) : changeBelow(cluster, log);
    const refusal =
      refusalOf(log.entries, current, target) ??
      (change === 'none' ? standsAbove(cluster?.version, target) : undefined);
    if (refusal !== undefined) {
      if (!force) throw refusal;
      logger.info('normal migrate failed, trying with force', { error: refusal });
    } else if (change === 'all') return 'not enough';
    const schema = schemaEdits(target);
    const edits = change === 'rows' ? new Map([...schema, ...clusterEdits(target)]) : schema;
    removeLeftOvers(paths, files);
    await rewrite(state, edits, files);
    if (refusal === undefined) {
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
  if (meta.get('term')?.some((byte) => byte !== 0) === true) return VERSION_UNNAMED;
  throw refused('missing term information');
}

interface ClusterAbove {
  readonly version: string;
  /** The number of members in the database, and the last entry that it has. */
  readonly members: number;
  readonly index: LogIndex;
}

/** The cluster when it is at a version above `target`, at which no server of `target` starts. */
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

/** The edits for a version that the cluster has, or may go up to. */
function changeAbove({ entries }: StoppedLog, target: Version): 'schema' | 'all' {
  return hasUnreadable(entries, target) ? 'all' : 'schema';
}

/** The term in which `snapshot restore` writes a log: every start begins a later one. */
const TERM_RESTORED = 1;

/**
 * The edits that take the cluster below its version. After a restore these are two `rows`: no
 * member has told anybody of the version. For a member that is alone it is `all`, since the log and
 * the snapshot tell of it as well. One of several cannot go alone: `none`.
 */
function changeBelow(
  { members, index }: ClusterAbove,
  { hardState, entries }: StoppedLog,
): 'rows' | 'all' | 'none' {
  if (hardState.term === TERM_RESTORED) return 'rows';
  const isChange = (entry: Entry): boolean =>
    entry.index > index && entry.type !== EntryType.EntryNormal;
  return members === 1 && !entries.some(isChange) ? 'all' : 'none';
}

/** The reason why the schema cannot be changed to `target`; undefined when it can. */
function refusalOf(
  entries: readonly Entry[],
  current: Version,
  target: Version,
): OfflineError | undefined {
  try {
    checkWay(current, target);
    if (compareVersions(target, current) < 0) checkEntries(entries, target, 'marked');
    return undefined;
  } catch (error) {
    if (error instanceof OfflineError) return error;
    throw error;
  }
}

/** The log from the newest snapshot on: a start of the target version would read this. */
function logOf(paths: DataDirPaths, files: FileSystem): StoppedLog {
  try {
    return readStoppedLog(paths, files);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw refused(`failed to read wal: ${error.message}`, error);
  }
}

/** Rewrites the database; the new file takes the place of the old one when it is whole. */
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

function refused(message: string, cause?: unknown): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message, cause);
}
