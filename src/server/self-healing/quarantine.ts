/** Moves corrupt data out of the way of a new member. Nothing is deleted or overwritten. */
import { dirname } from 'node:path';
import { CodedError } from '../../base/coded-error.ts';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import { freePath } from '../storage/free-path.ts';

/** Entries of a mount point that are not the member's current data. */
const STAYS = /^(?:lost\+found|damaged(?:\.\d+)?)$/;

type Move = readonly [from: string, to: string];

/** Whether a start has failed because bytes on the disk are not those that were written. */
export function isDamagedData(error: unknown): boolean {
  if (!(error instanceof CodedError)) return false;
  return (
    /^(?:BACKEND_CORRUPT|WAL_CRC_MISMATCH|WAL_CORRUPT)$/.test(String(error.code)) ||
    isDamagedData(error.cause)
  );
}

/** Empties or renames each directory; returns where the data is now. Throws FileError. */
export function quarantine(files: FileSystem, directories: readonly string[]): string[] {
  return directories.map((directory) => moveAside(files, directory).aside);
}

/** Does what {@link quarantine} would, and undoes it. Throws FileError. */
export function rehearseQuarantine(files: FileSystem, directories: readonly string[]): void {
  for (const directory of directories) moveAside(files, directory).undo();
}

/** Checks that a file of `bytes` can be written where the directory is or will be. Throws FileError. */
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

/** Makes all moves, or none; returns the function that takes them back. */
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
