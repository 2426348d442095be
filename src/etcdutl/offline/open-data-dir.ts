/**
 * Opens a stopped member's data directory. The backend is `member/kv` for etcd-ts and
 * `member/snap/db` for etcd; the WAL and the .snap files have the same format in both.
 *
 * `member/kv` is locked until `close` (docs/decisions/0004). A running etcd is detected by its
 * file locks, on systems that list them.
 */

import { join, resolve } from 'node:path';
import type { LogIndex } from '../../base/ids.ts';
import { type Backend, BackendError } from '../../base/ports/backend.ts';
import { utf8Text } from '../../base/utf8.ts';
import { BboltError, BboltFile } from '../../bbolt/index.ts';
import { dataAboveOrBelow, dataBeside } from '../../member/first-start/location.ts';
import { backendSource, type DatabaseSource } from '../../member/state-transfer/backend-source.ts';
import { readAnyFacts } from '../../member/state-transfer/snapshot-facts.ts';
import { readPointer } from '../../server/disk-backend/state-dir-pointer.ts';
import { fileSource } from './database-source.ts';
import { InUseError, OfflineError } from './errors.ts';
import type { StoppedPorts } from './ports.ts';

/** The paths in a data directory. etcd-ts and etcd differ only in the backend. */
export interface DataDirPaths {
  readonly dataDir: string;
  readonly member: string;
  /** The directory of the etcd-ts backend. */
  readonly kv: string;
  /** The directory of the .snap files. */
  readonly snapshots: string;
  /** etcd's bbolt database. */
  readonly database: string;
  readonly wal: string;
}

/** `walDir` is needed only if the WAL is outside the data directory. */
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
 * Decides which backend to use. A directory can have two if both etcd and etcd-ts have run on it.
 * The higher consistent index wins, and etcd-ts wins a tie.
 *
 * Rejects with OFFLINE_REFUSED if the directory is in use or has no backend, or with BackendError,
 * BboltError or FileError.
 */
export async function layoutOf(paths: DataDirPaths, ports: StoppedPorts): Promise<Layout> {
  const { files } = ports;
  const hasOwn = files.stat(paths.kv) !== undefined && readPointer(files, paths.kv) !== undefined;
  const hasDatabase = files.stat(paths.database) !== undefined;
  if (!hasOwn && !hasDatabase) {
    const text = `stat ${paths.database}: no such file or directory`;
    const dataDir = resolve(paths.dataDir);
    const [found] = [...dataAboveOrBelow(dataDir, files), ...dataBeside(dataDir, files)];
    const hint =
      found === undefined
        ? undefined
        : `${found} has a member's data; is that the intended --data-dir?`;
    throw Object.assign(new OfflineError('OFFLINE_REFUSED', text), { hint });
  }
  if (!hasDatabase) return 'etcd-ts';
  if (!hasOwn) return 'etcd';
  const own = await appliedIndex(await openOwnState(paths, ports));
  try {
    return own >= (await appliedIndex(await openEtcdState(paths, ports))) ? 'etcd-ts' : 'etcd';
  } catch (error) {
    // As at startup, a corrupt `member/snap/db` does not prevent using `member/kv`.
    if (own > 0 && error instanceof BboltError) return 'etcd-ts';
    throw error;
  }
}

/** Opens the backend that {@link layoutOf} selects, and rejects with the same errors. */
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
  const directory = `${paths.kv}/${number}`;
  const backend = await openBackend(directory, 'existing').catch((error: unknown) => {
    const isLocked = error instanceof BackendError && error.code === 'BACKEND_LOCKED';
    throw isLocked ? new InUseError(directory, error) : error;
  });
  if (readPointer(files, paths.kv) !== number) {
    await backend.close();
    throw new InUseError(paths.kv);
  }
  const source = backendSource(backend);
  return { layout: 'etcd-ts', paths, backend, source, close: () => backend.close() };
}

async function openEtcdState(paths: DataDirPaths, ports: StoppedPorts): Promise<EtcdState> {
  const { file, close } = await openDatabase(paths.database, ports);
  return { layout: 'etcd', paths, file, source: fileSource(file), close: async () => close() };
}

/**
 * Opens a database file for the duration of `use`. Rejects with OFFLINE_REFUSED if another process,
 * such as etcd, has locked it, or with FileError or BboltError.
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
      throw new InUseError(path);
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

/** Reads a backend's consistent index (0 if it has none), then closes the backend. */
export async function appliedIndexOf({ source }: StoppedState): Promise<LogIndex> {
  const meta = await textRows(source, 'meta');
  return readAnyFacts([meta.get('consistent_index')]).index;
}

/** Closes `state`. */
async function appliedIndex(state: StoppedState): Promise<LogIndex> {
  try {
    return await appliedIndexOf(state);
  } finally {
    await state.close();
  }
}
