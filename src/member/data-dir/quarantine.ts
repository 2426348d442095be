/**
 * Moves a corrupt data directory aside, so that the member can rejoin with an empty one. No data is
 * deleted or overwritten (HEAL-I8): the operator may need it.
 *
 * The move happens only after the cluster has replaced the member, which cannot be undone.
 * {@link rehearseQuarantine} and {@link probeDirectory} therefore run first, so that a read-only or
 * full disk fails the start while the membership is still intact (FIRST-I5).
 */
import { dirname } from 'node:path';
import { CodedError } from '../../base/coded-error.ts';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import { freePath } from './free-path.ts';

/** Entries of a mount point that are not moved: the file system's own, and earlier quarantines. */
const STAYS = /^(?:lost\+found|damaged(?:\.\d+)?)$/;

type Move = readonly [from: string, to: string];

/**
 * Whether `error`, or one of its causes, reports a corrupt WAL or backend. Other failures, such as
 * I/O or permission errors, say nothing about the data and must not get a member replaced.
 */
export function isDamagedData(error: unknown): boolean {
  if (!(error instanceof CodedError)) return false;
  return (
    /^(?:BACKEND_CORRUPT|WAL_CRC_MISMATCH|WAL_CORRUPT)$/.test(String(error.code)) ||
    isDamagedData(error.cause)
  );
}

/**
 * Renames each directory to `<directory>.damaged`, or moves its entries into `<directory>/damaged`
 * if it cannot be renamed. A name that is taken gets a number. Returns the new paths.
 *
 * Throws FileError; directories that were moved before the failure stay moved.
 */
export function quarantine(files: FileSystem, directories: readonly string[]): string[] {
  return directories.map((directory) => moveAside(files, directory).aside);
}

/** Moves each directory as {@link quarantine} would, and moves it back. Throws FileError. */
export function rehearseQuarantine(files: FileSystem, directories: readonly string[]): void {
  for (const directory of directories) moveAside(files, directory).undo();
}

/**
 * Checks that a file of `bytes` can be allocated and synced in `directory`, or in its nearest
 * existing ancestor. Leaves nothing behind. Throws FileError.
 */
export function probeDirectory(files: FileSystem, directory: string, bytes: number): void {
  let existing = directory;
  while (files.stat(existing) === undefined) existing = dirname(existing);
  const probe = freePath(files, `${existing}/rejoin-probe`, '.tmp');
  const file = files.open(probe, 'create');
  try {
    file.preallocate(bytes);
    file.dataSync();
  } finally {
    file.close();
    files.remove(probe);
  }
}

function moveAside(files: FileSystem, directory: string): { aside: string; undo: () => void } {
  const beside = freePath(files, `${directory}.damaged`);
  try {
    return { aside: beside, undo: renameAll(files, [[directory, beside]]) };
  } catch (error) {
    if (!(error instanceof FileError) || files.stat(directory) === undefined) throw error;
  }
  // A mount point cannot be renamed, so its entries move into a subdirectory.
  const inside = freePath(files, `${directory}/damaged`);
  const names = files.list(directory).filter((name) => !STAYS.test(name));
  const removeIfEmpty = (): void => {
    if (files.list(inside).length === 0) files.removeTree(inside);
  };
  files.makeDirectory(inside);
  try {
    const moveBack = renameAll(
      files,
      names.map((name) => [`${directory}/${name}`, `${inside}/${name}`]),
    );
    const undo = (): void => {
      moveBack();
      removeIfEmpty();
    };
    return { aside: inside, undo };
  } catch (error) {
    removeIfEmpty();
    throw error;
  }
}

/**
 * Renames, and syncs the parent directories. A failure rolls back the renames made so far; a crash
 * does not. Returns a function that undoes them all.
 */
function renameAll(files: FileSystem, moves: readonly Move[]): () => void {
  const done: Move[] = [];
  const sync = (): void => {
    for (const parent of new Set(done.flat().map(dirname))) files.syncDirectory(parent);
  };
  const undo = (): void => {
    for (const [from, to] of done) files.rename(to, from);
    sync();
  };
  try {
    for (const move of moves) {
      files.rename(...move);
      done.push(move);
    }
    sync();
  } catch (error) {
    undo();
    throw error;
  }
  return undo;
}
