/**
 * Writes a data directory in etcd's layout: database, WAL and .snap file. Everything is written
 * under temporary names and renamed last, so that a crash or a full disk cannot leave a partial
 * directory that looks complete.
 */
import { dirname, join, resolve } from 'node:path';
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { FileError, type FileHandle, type FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { ClusterMember } from '../../member/cluster/member.ts';
import { v2StoreJson } from '../../member/cluster/v2-store-json.ts';
import { mkdirDurable } from '../../member/data-dir/durable-mkdir.ts';
import { UNFINISHED } from '../../member/data-dir/unfinished-directory.ts';
import {
  type Entry,
  type HardState,
  Snapshot,
  type SnapshotMetadata,
  WalMetadata,
} from '../../pb/index.ts';
import { createWal, encodeBatch, LogSession, type WalBatch } from '../../wal/index.ts';
import { OfflineError } from './errors.ts';

export interface DataDirPlan {
  /** Created if it does not exist; must be empty if it does. */
  readonly dataDir: string;
  /** The WAL directory, which must not exist yet; by default inside the data directory. */
  readonly walDir?: string | undefined;
  readonly member: MemberId;
  readonly cluster: ClusterId;
  /** The database's consistent index, term and ConfState. With index 0, no snapshot is written. */
  readonly place: SnapshotMetadata;
  /** Written to the WAL. Its `commit` is at least `place.index`. */
  readonly hardState: HardState;
  /** The WAL entries, starting at index 1 or right after `place.index`. */
  readonly entries: readonly Entry[];
  /** The members and cluster version as of `place`. etcd up to 3.6 reads them from the snapshot. */
  readonly membership: {
    readonly members: readonly ClusterMember[];
    readonly removed: readonly MemberId[];
    readonly version: string | undefined;
  };
  /** The snapshot's v2 store JSON; by default generated from `membership`. */
  readonly document?: Uint8Array | undefined;
  /** Writes the database into a new file and syncs it, as `writeDatabase` does. */
  readonly database: (file: FileHandle) => Promise<unknown>;
  /** Further files for `member/`, by name. */
  readonly memberFiles?: ReadonlyMap<string, Uint8Array> | undefined;
  /** The WAL segment size; tests use a small one. */
  readonly segmentBytes?: number;
}

export interface DataDirPorts {
  readonly files: FileSystem;
  readonly logger: Logger;
}

/**
 * Throws OFFLINE_REFUSED if the data directory is not empty or the WAL directory exists. If an
 * earlier run crashed, the message says what to remove.
 */
export function checkDestinationEmpty(
  { dataDir, walDir }: Pick<DataDirPlan, 'dataDir' | 'walDir'>,
  files: FileSystem,
): void {
  const found = files.stat(dataDir);
  const names = found?.isDirectory === true ? files.list(dataDir) : [];
  if (names.includes(`member${UNFINISHED}`)) {
    throw leftoverError(join(dataDir, `member${UNFINISHED}`));
  }
  if (walDir !== undefined && files.stat(`${resolve(walDir)}${UNFINISHED}`) !== undefined) {
    throw leftoverError(`${walDir}${UNFINISHED}`);
  }
  if (found !== undefined && (!found.isDirectory || names.length > 0)) {
    throw offlineError(`data-dir ${JSON.stringify(dataDir)} not empty or could not be read`);
  }
  if (walDir !== undefined && files.stat(walDir) !== undefined) {
    throw offlineError(`wal-dir ${JSON.stringify(walDir)} exists`);
  }
}

/**
 * Creates the directory, and resolves once it is durable. Rejects with OFFLINE_REFUSED
 * (`checkDestinationEmpty`), FileError, WalError or the error of `database`, after removing what it wrote.
 */
export async function writeDataDir(plan: DataDirPlan, ports: DataDirPorts): Promise<void> {
  const { files } = ports;
  checkDestinationEmpty(plan, files);
  const directories = directoriesOf(plan);
  const existed = files.stat(directories.dataDir) !== undefined;
  try {
    mkdirDurable(files, directories.dataDir);
    files.makeDirectory(directories.snap);
    await writeFile(`${directories.snap}/db`, plan.database, files);
    for (const [name, bytes] of plan.memberFiles ?? []) {
      const fill = async (file: FileHandle): Promise<void> => {
        file.write(bytes, 0);
        file.dataSync();
      };
      await writeFile(`${directories.member}/${name}`, fill, files);
    }
    mkdirDurable(files, dirname(directories.wal));
    writeLog(plan, directories, ports);
    files.syncDirectory(directories.snap);
    files.syncDirectory(directories.member);
    renameIntoPlace(directories, files);
  } catch (error) {
    discard(directories, existed, ports);
    throw error;
  }
}

interface Directories {
  readonly dataDir: string;
  /** The temporary path of the `member` directory. */
  readonly member: string;
  readonly snap: string;
  /** The temporary path of the WAL directory. */
  readonly wal: string;
  /** The final path of the WAL; undefined if it is inside `member`. */
  readonly walDir: string | undefined;
}

function directoriesOf(plan: DataDirPlan): Directories {
  const dataDir = resolve(plan.dataDir);
  const member = `${dataDir}/member${UNFINISHED}`;
  const snap = `${member}/snap`;
  const walDir = plan.walDir === undefined ? undefined : resolve(plan.walDir);
  const wal = walDir === undefined ? `${member}/wal` : `${walDir}${UNFINISHED}`;
  return { dataDir, member, snap, wal, walDir };
}

async function writeFile(
  path: string,
  fill: (file: FileHandle) => Promise<unknown>,
  files: FileSystem,
): Promise<void> {
  const file = files.open(path, 'create');
  try {
    await fill(file);
  } finally {
    file.close();
  }
}

function writeLog(
  plan: DataDirPlan,
  directories: Directories,
  { files, logger }: DataDirPorts,
): void {
  const segments = plan.segmentBytes === undefined ? {} : { segmentBytes: plan.segmentBytes };
  const metadata = WalMetadata.encode({ nodeID: plan.member, clusterID: plan.cluster });
  const position = createWal({ ...segments, files, directory: directories.wal, metadata });
  const snapshotDirectory = directories.snap;
  const log = new LogSession({ ...segments, files, logger, position, snapshotDirectory });
  const batch = { kind: 'append', batch: batchOf(plan) } as const;
  const snapshot = { kind: 'snapshot', bytes: Snapshot.encode(snapshotOf(plan)) } as const;
  // If the entries start after the snapshot, its record must come first, or the WAL has a gap.
  const beginsAtFirst = plan.entries[0]?.index === 1;
  const both = beginsAtFirst ? [batch, snapshot] : [snapshot, batch];
  const content = plan.place.index === 0 ? [batch] : both;
  log.execute([...content, { kind: 'close' }], () => undefined);
}

function batchOf({ entries, hardState }: DataDirPlan): WalBatch {
  return encodeBatch(entries, hardState);
}

function snapshotOf({ membership, place, document }: DataDirPlan): Snapshot {
  const data = document ?? utf8Bytes(v2StoreJson(membership));
  return Snapshot.create({ data, metadata: place });
}

/**
 * Renames the WAL last: a WAL without its database would start as an empty store, whereas etcd-ts
 * fails to start on a database without a WAL.
 */
function renameIntoPlace({ dataDir, member, wal, walDir }: Directories, files: FileSystem): void {
  files.rename(member, `${dataDir}/member`);
  files.syncDirectory(dataDir);
  if (walDir === undefined) return;
  files.rename(wal, walDir);
  files.syncDirectory(dirname(walDir));
}

/** Removes what was written. `checkDestinationEmpty` found these paths empty, so no other data is lost. */
function discard(
  { dataDir, member, wal, walDir = wal }: Directories,
  existed: boolean,
  { files, logger }: DataDirPorts,
): void {
  try {
    for (const log of [walDir, wal, `${wal}.tmp`]) files.removeTree(log);
    for (const directory of [member, `${dataDir}/member`]) files.removeTree(directory);
    if (!existed && files.list(dataDir).length === 0) files.removeTree(dataDir);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    logger.warn('failed to remove the incomplete data directory', { path: error.path, error });
  }
}

function leftoverError(path: string): OfflineError {
  return offlineError(
    `${path} is left over from an interrupted run: remove it and the contents of the data directory, then run this command again`,
  );
}

function offlineError(message: string): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message);
}
