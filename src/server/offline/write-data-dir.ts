/**
 * Writes a data directory with a real etcd's layout: database, log, and the snapshot that ties them
 * together. All of it is made under names that no start looks at, and renamed last: a crash or a
 * full disk leaves no directory that only looks whole.
 */
import { dirname, join, resolve } from 'node:path';
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { FileError, type FileHandle, type FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import {
  type Entry,
  type HardState,
  Snapshot,
  type SnapshotMetadata,
  WalMetadata,
} from '../../pb/index.ts';
import { createWal, encodeBatch, LogSession, type WalBatch } from '../../wal/index.ts';
import type { ClusterMember } from '../cluster/member.ts';
import { v2StoreJson } from '../cluster/v2-store-json.ts';
import { mkdirDurable } from '../storage/durable-mkdir.ts';
import { OfflineError } from './errors.ts';

/** Ending of the names of folders that are not whole yet. */
const UNFINISHED = '.unfinished';

export interface DataDirPlan {
  /** Created if it does not exist; must be empty if it does. */
  readonly dataDir: string;
  /** Folder for the log, which must not exist yet; undefined: inside the data directory. */
  readonly walDir?: string | undefined;
  readonly member: MemberId;
  readonly cluster: ClusterId;
  /** The entry that the database ends with, and who votes there; index 0: there is no snapshot. */
  readonly place: SnapshotMetadata;
  /** State of raft for the log. Its `commit` is at least `place.index`. */
  readonly hardState: HardState;
  /** Entries for the log: from index 1 on, or only those behind `place`. */
  readonly entries: readonly Entry[];
  /** Members and version as of `place`. Members up to 3.6 read them from the snapshot. */
  readonly membership: {
    readonly members: readonly ClusterMember[];
    readonly removed: readonly MemberId[];
    readonly version: string | undefined;
  };
  /** The document of the snapshot, when it has to say more than `membership`. */
  readonly document?: Uint8Array | undefined;
  /** Writes the database into a new file and syncs it, as `writeDatabase` does. */
  readonly database: (file: FileHandle) => Promise<unknown>;
  /** Further files for `member/`, by name. */
  readonly memberFiles?: ReadonlyMap<string, Uint8Array> | undefined;
  /** Size of the log's segment; tests use a small one. */
  readonly segmentBytes?: number;
}

export interface DataDirPorts {
  readonly files: FileSystem;
  readonly logger: Logger;
}

/**
 * Throws OFFLINE_REFUSED when something is where `writeDataDir` would write. After a crash of an
 * earlier run the text says what to remove.
 */
export function checkFree(
  { dataDir, walDir }: Pick<DataDirPlan, 'dataDir' | 'walDir'>,
  files: FileSystem,
): void {
  const found = files.stat(dataDir);
  const names = found?.isDirectory === true ? files.list(dataDir) : [];
  if (names.includes(`member${UNFINISHED}`)) {
    throw interrupted(join(dataDir, `member${UNFINISHED}`));
  }
  if (walDir !== undefined && files.stat(`${resolve(walDir)}${UNFINISHED}`) !== undefined) {
    throw interrupted(`${walDir}${UNFINISHED}`);
  }
  if (found !== undefined && (!found.isDirectory || names.length > 0)) {
    throw refused(`data-dir ${JSON.stringify(dataDir)} not empty or could not be read`);
  }
  if (walDir !== undefined && files.stat(walDir) !== undefined) {
    throw refused(`wal-dir ${JSON.stringify(walDir)} exists`);
  }
}

/**
 * Makes the directory; all of it is on disk when this resolves. Rejects with OFFLINE_REFUSED
 * (`checkFree`), FileError, WalError and with what `database` rejects with; nothing of the
 * directory is left then.
 */
export async function writeDataDir(plan: DataDirPlan, ports: DataDirPorts): Promise<void> {
  const { files } = ports;
  checkFree(plan, files);
  const folders = foldersOf(plan);
  const wasThere = files.stat(folders.dataDir) !== undefined;
  try {
    mkdirDurable(files, folders.dataDir);
    files.makeDirectory(folders.snap);
    await writeFile(`${folders.snap}/db`, plan.database, files);
    for (const [name, bytes] of plan.memberFiles ?? []) {
      const fill = async (file: FileHandle): Promise<void> => {
        file.write(bytes, 0);
        file.dataSync();
      };
      await writeFile(`${folders.member}/${name}`, fill, files);
    }
    mkdirDurable(files, dirname(folders.wal));
    writeLog(plan, folders, ports);
    files.syncDirectory(folders.snap);
    files.syncDirectory(folders.member);
    giveNames(folders, files);
  } catch (error) {
    discard(folders, wasThere, ports);
    throw error;
  }
}

interface Folders {
  readonly dataDir: string;
  /** The folder `member` under the name that it has until it is whole. */
  readonly member: string;
  readonly snap: string;
  /** The folder of the log under the name that it has until it is whole. */
  readonly wal: string;
  /** Final path of the log; undefined when it lies inside `member`. */
  readonly walDir: string | undefined;
}

function foldersOf(plan: DataDirPlan): Folders {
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

function writeLog(plan: DataDirPlan, folders: Folders, { files, logger }: DataDirPorts): void {
  const segments = plan.segmentBytes === undefined ? {} : { segmentBytes: plan.segmentBytes };
  const metadata = WalMetadata.encode({ nodeID: plan.member, clusterID: plan.cluster });
  const position = createWal({ ...segments, files, directory: folders.wal, metadata });
  const snapshotDirectory = folders.snap;
  const log = new LogSession({ ...segments, files, logger, position, snapshotDirectory });
  const batch = { kind: 'append', batch: batchOf(plan) } as const;
  const snapshot = { kind: 'snapshot', bytes: Snapshot.encode(snapshotOf(plan)) } as const;
  // A log that begins behind the snapshot needs the snapshot's record first: else its entries would
  // follow nothing.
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
 * Gives the folders their final names, the log last: without its database it would start as an
 * empty store, while our start refuses a database without a log.
 */
function giveNames({ dataDir, member, wal, walDir }: Folders, files: FileSystem): void {
  files.rename(member, `${dataDir}/member`);
  files.syncDirectory(dataDir);
  if (walDir === undefined) return;
  files.rename(wal, walDir);
  files.syncDirectory(dirname(walDir));
}

/** Removes what was written. `checkFree` found these places empty, so all in them is ours. */
function discard(
  { dataDir, member, wal, walDir = wal }: Folders,
  wasThere: boolean,
  { files, logger }: DataDirPorts,
): void {
  try {
    for (const log of [walDir, wal, `${wal}.tmp`]) files.removeTree(log);
    for (const folder of [member, `${dataDir}/member`]) files.removeTree(folder);
    if (!wasThere && files.list(dataDir).length === 0) files.removeTree(dataDir);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    logger.warn('failed to remove the incomplete data directory', { path: error.path, error });
  }
}

function interrupted(path: string): OfflineError {
  return refused(
    `${path} is left over from an interrupted run: remove it and the contents of the data directory, then run this command again`,
  );
}

function refused(message: string): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message);
}
