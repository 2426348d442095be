/**
 * Writes the state of a stopped member of ours to a snapshot file: a database with its SHA-256
 * behind it, as `etcdctl snapshot save` writes it for a running member.
 */

import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import type { Backend } from '../../../base/ports/backend.ts';
import type { FileHandle, FileSystem } from '../../../base/ports/file-system.ts';
import { loadMeta } from '../../../mvcc/index.ts';
import { backendSource } from '../../snapshot/backend-source.ts';
import { writeDatabase } from '../../snapshot/write-database.ts';
import { StateAheadError } from '../../storage/wal-checks.ts';
import { OfflineError } from '../errors.ts';
import { layoutOf, openOwnState } from '../open-data-dir.ts';
import { catchUp } from './catch-up.ts';
import { checkHasWal } from './check-migration.ts';
import { type MigrateOptions, type MigratePorts, openOwn } from './migrate-own.ts';

export interface SaveSnapshotOptions extends Pick<MigrateOptions, 'paths' | 'segmentBytes'> {
  /** Absolute path of the snapshot file. A former file is replaced when the new one is whole. */
  readonly file: string;
}

export interface SavedSnapshot {
  /** Index of the last entry that is in the snapshot. */
  readonly index: number;
  /** Number of entries behind that one in the log; whether they are committed is not known here. */
  readonly unsure: number;
  readonly sizeBytes: number;
}

/** Bytes that are read and hashed at once. */
const PIECE_BYTES: number = 1 << 20;

/**
 * Rejects with OFFLINE_REFUSED for a real etcd's directory, and with what a start of the member and
 * writing the file reject with.
 */
export async function saveSnapshot(
  options: SaveSnapshotOptions,
  ports: MigratePorts,
): Promise<SavedSnapshot> {
  const { paths, file } = options;
  const { files } = ports;
  if (files.stat(dirname(file))?.isDirectory !== true || files.stat(file)?.isDirectory === true)
    throw new OfflineError('OFFLINE_REFUSED', `${file} is not a file in an existing directory`);
  checkHasWal(paths, files);
  if ((await layoutOf(paths, ports)) === 'etcd') {
    const text = `this is an etcd data directory: copy ${paths.database} instead, and restore the copy with --skip-hash-check`;
    throw new OfflineError('OFFLINE_REFUSED', text);
  }
  const storage = await openOwn(options, ports).catch((error: unknown) => {
    if (!(error instanceof StateAheadError)) throw error;
  });
  if (storage === undefined) return saveStateAlone(options, ports);
  try {
    const { place, unsure } = await catchUp(storage, ports);
    const sizeBytes = await replaceSnapshotFile(storage.backend, file, ports.files);
    return { index: place.index, unsure: unsure.length, sizeBytes };
  } finally {
    await storage.backend.close();
  }
}

/** Saves a state that is ahead of its WAL, as in a copy that was made while the member ran. */
async function saveStateAlone(
  { paths, file }: SaveSnapshotOptions,
  ports: MigratePorts,
): Promise<SavedSnapshot> {
  ports.logger.warn(
    "the WAL ends before the backend's consistent index; saving the backend without the WAL",
  );
  const { backend } = await openOwnState(paths, ports);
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

/** Writes a new file; nothing of it is left when this rejects. */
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
  const piece = new Uint8Array(PIECE_BYTES);
  const sizeBytes = file.sizeBytes();
  for (let at = 0; at < sizeBytes; ) {
    const read = file.read(piece, at);
    digest.update(piece.subarray(0, read));
    at += read;
  }
  file.write(digest.digest(), sizeBytes);
  file.dataSync();
}
