/**
 * Saves a stopped etcd-ts member's backend as a snapshot file: a bbolt database followed by its
 * SHA-256, the format of `etcdctl snapshot save`.
 */

import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import type { Backend } from '../../../base/ports/backend.ts';
import type { FileHandle, FileSystem } from '../../../base/ports/file-system.ts';
import type { LineLevel, LogFields, Logger } from '../../../base/ports/logger.ts';
import { StateAheadError } from '../../../member/data-dir/wal-checks.ts';
import { backendSource } from '../../../member/state-transfer/backend-source.ts';
import { writeDatabase } from '../../../member/state-transfer/write-database.ts';
import { loadMeta } from '../../../mvcc/index.ts';
import { OfflineError } from '../errors.ts';
import { layoutOf, openOwnState } from '../open-data-dir.ts';
import { readOnlyPorts } from '../read-only.ts';
import { catchUp, type FailedEntry } from './catch-up.ts';
import { checkHasWal } from './check-migration.ts';
import { type MigrateOptions, type MigratePorts, openOwn } from './migrate-own.ts';

export interface SaveSnapshotOptions extends Pick<MigrateOptions, 'paths' | 'segmentBytes'> {
  /** The absolute path of the snapshot file. An existing file is replaced atomically. */
  readonly file: string;
  /** `--before-entry`: this entry and all later ones are left out. */
  readonly failed?: FailedEntry | undefined;
}

export interface SavedSnapshot {
  /** Index of the last entry that is in the snapshot. */
  readonly index: number;
  /** The number of WAL entries after `index`, which are not known to be committed. */
  readonly unsure: number;
  readonly sizeBytes: number;
}

/** Bytes that are read and hashed at once. */
const CHUNK_BYTES: number = 1 << 20;

/** Rejects with OFFLINE_REFUSED for an etcd directory, or with any startup or I/O error. */
export async function saveSnapshot(
  options: SaveSnapshotOptions,
  ports: MigratePorts,
): Promise<SavedSnapshot> {
  const { paths, file } = options;
  const { files } = ports;
  if (files.stat(dirname(file))?.isDirectory !== true || files.stat(file)?.isDirectory === true)
    throw new OfflineError('OFFLINE_REFUSED', `${file} is not a file in an existing directory`);
  checkHasWal(paths, files);
  const readOnly = readOnlyPorts({ ...ports, logger: repairLogger(ports.logger) }, dirname(file));
  if ((await layoutOf(paths, readOnly)) === 'etcd') {
    const text = `this is an etcd data directory: copy ${paths.database} instead, and restore the copy with --skip-hash-check --bump-revision 1000000000 --mark-compacted`;
    throw new OfflineError('OFFLINE_REFUSED', text);
  }
  const storage = await openOwn(options, readOnly).catch((error: unknown) => {
    if (!(error instanceof StateAheadError) || options.failed !== undefined) throw error;
  });
  if (storage === undefined) return saveWithoutWal(options, ports);
  try {
    const { place, unsure } = await catchUp(storage, ports, options.failed);
    const sizeBytes = await replaceSnapshotFile(storage.backend, file, ports.files);
    return { index: place.index, unsure: unsure.length, sizeBytes };
  } finally {
    await storage.backend.close();
  }
}

/** The code of a start logs its repairs as done, although this command does not store them. */
function repairLogger(logger: Logger): Logger {
  const at = (level: LineLevel) => (message: string, fields?: LogFields) =>
    logger[level](`${message} (only for this snapshot; the data directory is unchanged)`, fields);
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    fatal: at('fatal'),
    contained: (...report) => logger.contained(...report),
  };
}

/** Saves a state that is ahead of its WAL, as in a copy that was made while the member ran. */
async function saveWithoutWal(
  { paths, file }: SaveSnapshotOptions,
  ports: MigratePorts,
): Promise<SavedSnapshot> {
  ports.logger.warn(
    "the WAL ends before the backend's consistent index; saving the backend without the WAL",
  );
  const { backend } = await openOwnState(paths, readOnlyPorts(ports, dirname(file)));
  try {
    const { consistentIndex: index } = await loadMeta(backend);
    return { index, unsure: 0, sizeBytes: await replaceSnapshotFile(backend, file, ports.files) };
  } finally {
    await backend.close();
  }
}

/** Returns the size of the new file. */
async function replaceSnapshotFile(
  backend: Backend,
  file: string,
  files: FileSystem,
): Promise<number> {
  const part = `${file}.part`;
  if (files.stat(part) !== undefined) files.remove(part);
  await writeSnapshotFile(backend, part, files);
  files.rename(part, file);
  files.syncDirectory(dirname(file));
  return files.stat(file)?.sizeBytes ?? 0;
}

/** Creates the snapshot file, and removes it again on failure. */
export async function writeSnapshotFile(
  backend: Backend,
  path: string,
  files: FileSystem,
): Promise<void> {
  const handle = files.open(path, 'create');
  try {
    await writeDatabase(backendSource(backend), new Map(), handle);
    appendDigest(handle);
  } catch (error) {
    files.remove(path);
    throw error;
  } finally {
    handle.close();
  }
}

function appendDigest(file: FileHandle): void {
  const digest = createHash('sha256');
  const chunk = new Uint8Array(CHUNK_BYTES);
  const sizeBytes = file.sizeBytes();
  for (let at = 0; at < sizeBytes;) {
    const read = file.read(chunk, at);
    digest.update(chunk.subarray(0, read));
    at += read;
  }
  file.write(digest.digest(), sizeBytes);
  file.dataSync();
}
