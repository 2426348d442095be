/**
 * Opens the data directory of a stopped member: one of ours, whose state is in `member/kv`, or a
 * real etcd's, whose state is `member/snap/db`. The log and the .snap files are the same in both.
 *
 * Our state is locked by LevelDB (docs/decisions/0004) from opening it to `close`. A real etcd
 * locks its files while it runs; the system is asked whether one does, where it can tell.
 */

import { join } from 'node:path';
import type { LogIndex } from '../../base/ids.ts';
import { type Backend, BackendError } from '../../base/ports/backend.ts';
import { utf8Text } from '../../base/utf8.ts';
import { BboltError, BboltFile } from '../../bbolt/index.ts';
import { readPointer } from '../backend/state-dir-pointer.ts';
import { backendSource, type DatabaseSource } from '../snapshot/backend-source.ts';
import { readAnyFacts } from '../snapshot/snapshot-facts.ts';
import { fileSource } from './database-source.ts';
import { OfflineError } from './errors.ts';
import type { StoppedPorts } from './ports.ts';

/** The layout of a data directory. Ours and a real etcd's differ only in the state. */
export interface DataDirPaths {
  readonly dataDir: string;
  readonly member: string;
  /** The folder of our state. */
  readonly kv: string;
  /** The folder of the .snap files. */
  readonly snapshots: string;
  /** The database file in which a real etcd has its state. */
  readonly database: string;
  readonly wal: string;
}

/** `walDir` is given when the log lies outside the data directory. */
export function dataDirPaths(dataDir: string, walDir?: string): DataDirPaths {
  const member = join(dataDir, 'member');
  return {
    dataDir,
    member,
    kv: `${member}/kv`,
    snapshots: `${member}/snap`,
    database: `${member}/snap/db`,
    wal: walDir ?? `${member}/wal`,
  };
}

export type Layout = 'etcd-ts' | 'etcd';

interface OpenedState {
  readonly paths: DataDirPaths;
  readonly source: DatabaseSource;
  readonly close: () => Promise<void>;
}

export interface OwnState extends OpenedState {
  readonly layout: 'etcd-ts';
  readonly backend: Backend;
}

export interface EtcdState extends OpenedState {
  readonly layout: 'etcd';
  readonly file: BboltFile;
}

export type StoppedState = OwnState | EtcdState;

/**
 * Tells whose state in a directory counts. There can be two: ours, and a real etcd's when one has
 * run on the directory before or after. The one with more entries counts, ours when both have as
 * many.
 *
 * Rejects with OFFLINE_REFUSED when a member runs on the directory or it has no state, and with
 * BackendError, BboltError and FileError.
 */
export async function layoutOf(paths: DataDirPaths, ports: StoppedPorts): Promise<Layout> {
  const { files } = ports;
  const hasOwn = files.stat(paths.kv) !== undefined && readPointer(files, paths.kv) !== undefined;
  const hasDatabase = files.stat(paths.database) !== undefined;
  if (!hasOwn && !hasDatabase) {
    const text = `stat ${paths.database}: no such file or directory`;
    throw new OfflineError('OFFLINE_REFUSED', text);
  }
  if (!hasDatabase) return 'etcd-ts';
  if (!hasOwn) return 'etcd';
  const own = await appliedIndex(await openOwnState(paths, ports));
  try {
    return own >= (await appliedIndex(await openEtcdState(paths, ports))) ? 'etcd-ts' : 'etcd';
  } catch (error) {
    // As at a start, a damaged copy does not stand in the way of the state.
    if (own > 0 && error instanceof BboltError) return 'etcd-ts';
    throw error;
  }
}

/** Opens the state that counts by {@link layoutOf}, and rejects as that does. */
export async function openStoppedState(
  paths: DataDirPaths,
  ports: StoppedPorts,
): Promise<StoppedState> {
  const layout = await layoutOf(paths, ports);
  return layout === 'etcd-ts' ? openOwnState(paths, ports) : openEtcdState(paths, ports);
}

/** Opens `member/kv` without looking at the WAL. Rejects as {@link layoutOf} does. */
export async function openOwnState(
  paths: DataDirPaths,
  { files, openBackend }: StoppedPorts,
): Promise<OwnState> {
  const number = readPointer(files, paths.kv);
  const backend = await inUse(() => openBackend(`${paths.kv}/${number}`, 'existing'));
  if (readPointer(files, paths.kv) !== number) {
    await backend.close();
    throw new OfflineError('OFFLINE_REFUSED', `${paths.kv} is in use by another process`);
  }
  const source = backendSource(backend);
  return { layout: 'etcd-ts', paths, backend, source, close: () => backend.close() };
}

async function inUse<T>(open: () => Promise<T>): Promise<T> {
  try {
    return await open();
  } catch (error) {
    if (!(error instanceof BackendError) || error.code !== 'BACKEND_LOCKED') throw error;
    throw new OfflineError('OFFLINE_REFUSED', error.message, error);
  }
}

async function openEtcdState(paths: DataDirPaths, ports: StoppedPorts): Promise<EtcdState> {
  const { file, close } = await openDatabase(paths.database, ports);
  return { layout: 'etcd', paths, file, source: fileSource(file), close: async () => close() };
}

/**
 * Opens a database file for `use`, and closes it. Rejects with OFFLINE_REFUSED while a process works
 * on it, such as an etcd that runs; with FileError and BboltError.
 */
export async function withDatabase<T>(
  path: string,
  ports: DatabasePorts,
  use: (file: BboltFile) => Promise<T>,
): Promise<T> {
  const { file, close } = await openDatabase(path, ports);
  try {
    return await use(file);
  } finally {
    close();
  }
}

type DatabasePorts = Pick<StoppedPorts, 'files' | 'locks' | 'untilUnlocked'>;

async function openDatabase(
  path: string,
  { files, locks, untilUnlocked }: DatabasePorts,
): Promise<{ readonly file: BboltFile; readonly close: () => void }> {
  await untilUnlocked?.(path);
  const handle = files.open(path, 'read');
  try {
    if (locks.lockedByOthers([path]).length > 0) {
      throw new OfflineError('OFFLINE_REFUSED', `${path} is in use by another process`);
    }
    return { file: BboltFile.open(handle), close: () => handle.close() };
  } catch (error) {
    handle.close();
    throw error;
  }
}

/** Reads all rows of a small bucket; keys become text. */
export async function textRows(
  source: DatabaseSource,
  bucket: string,
): Promise<Map<string, Uint8Array>> {
  const found = new Map<string, Uint8Array>();
  for await (const rows of source.rows(bucket)) {
    for (const { key, value } of rows) found.set(utf8Text(key) ?? '', value);
  }
  return found;
}

/** Reads the index of the last entry that is in a state, 0 for none, and closes the state. */
async function appliedIndex({ source, close }: StoppedState): Promise<LogIndex> {
  try {
    const meta = await textRows(source, 'meta');
    return readAnyFacts([meta.get('consistent_index')]).index;
  } finally {
    await close();
  }
}
