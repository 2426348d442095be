/**
 * Manages `member/kv`. The backend is stored in the numbered subdirectory that the pointer file
 * `current` names. A snapshot is installed by filling a new numbered directory and then updating
 * the pointer. Other numbered directories are incomplete or obsolete, unless they have a marker
 * file `snapshot-<index>`: such a directory holds a complete snapshot that is not installed yet.
 *
 * The backend's lock on its directory also locks the whole data directory. So a member opens the
 * backend first, and removes nothing before it holds the lock.
 */
import { dirname } from 'node:path';
import { assert, defined } from '../../base/assert.ts';
import type { LogIndex } from '../../base/ids.ts';
import { type Backend, BackendError } from '../../base/ports/backend.ts';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import type { KeptStates, ReadyState, StagedState } from '../snapshot/ports.ts';
import { readPointer, writePointer } from './state-dir-pointer.ts';

const FIRST_NUMBER = 1;
const MARKER = /^snapshot-([1-9][0-9]{0,15})$/;

/** Opens the backend in a directory. If there is none, `create` creates it; `existing` rejects. */
export type OpenBackend<B extends Backend> = (
  folder: string,
  mode: 'create' | 'existing',
) => Promise<B>;

/**
 * Opens the current backend under `path`, or creates the first one. The parent directory must exist
 * and be synced. Throws BACKEND_LOCKED if another process has the backend open, BACKEND_CORRUPT if
 * the pointer does not match the directories, and FileError.
 */
export async function openStateDir<B extends Backend>(
  path: string,
  files: FileSystem,
  openBackend: OpenBackend<B>,
): Promise<B> {
  files.makeDirectory(path);
  const current = readPointer(files, path);
  const number = current ?? FIRST_NUMBER;
  checkDirectories(path, current, numberedDirectories(files, path));
  const folder = `${path}/${number}`;
  files.makeDirectory(folder);
  const backend = await openBackend(folder, current === undefined ? 'create' : 'existing');
  try {
    // Another process may have just installed a snapshot, and so unlocked the old directory.
    if (readPointer(files, path) !== current) {
      throw new BackendError('BACKEND_LOCKED', `${path} is in use by another process`);
    }
    await syncDirectories(files, path);
    if (current === undefined) {
      await files.background.syncDirectory(dirname(path));
      await writePointer(files, path, number);
    }
    await removeMarker(files, folder);
    await removeOthers(files, path, number);
  } catch (error) {
    await backend.close();
    throw error;
  }
  return backend;
}

/**
 * A killed process may not have synced the directory entry of a row file, a marker or the pointer,
 * which this process is about to rely on. Nor does LevelDB sync the entry of its last file.
 */
async function syncDirectories(files: FileSystem, path: string): Promise<void> {
  for (const number of numberedDirectories(files, path)) {
    await files.background.syncDirectory(`${path}/${number}`);
  }
  await files.background.syncDirectory(path);
}

/**
 * Creates an empty backend in a new numbered directory, to receive a snapshot. The current backend
 * must be open, since its lock protects the data directory. Rejects with BackendError or FileError.
 */
export async function stageState<B extends Backend>(
  path: string,
  files: FileSystem,
  openBackend: OpenBackend<B>,
): Promise<StagedState> {
  const number = await createNumberedDirectory(files, path);
  const folder = `${path}/${number}`;
  const backend = await openBackend(folder, 'create').catch(async (error: unknown) => {
    await files.background.remove(folder);
    throw error;
  });
  const ready = readyState(files, { path, number }, backend);
  let phase: 'filling' | 'closed' | 'adopted' = 'filling';
  return {
    ...ready,
    adopt: () => {
      assert(phase === 'filling', 'a state is adopted once, while its backend is open');
      phase = 'adopted';
      return ready.adopt();
    },
    directory: folder,
    keep: async (index) => {
      assert(phase === 'filling', 'only a state that was being filled is kept');
      phase = 'closed';
      await backend.close();
      // Sync the directory entries first: a crash must not keep the marker without them.
      await files.background.syncDirectory(folder);
      await files.background.createFile(`${folder}/snapshot-${index}`);
      await files.background.syncDirectory(folder);
      await files.background.syncDirectory(path);
    },
    discard: async () => {
      assert(phase !== 'adopted', 'a state that the pointer may name is not discarded');
      phase = 'closed';
      await backend.close();
      await removeState(files, folder);
    },
  };
}

/** Tries the next number if one is taken: two snapshots may be staged at the same time. */
async function createNumberedDirectory(files: FileSystem, path: string): Promise<number> {
  for (let number = Math.max(...numberedDirectories(files, path), FIRST_NUMBER) + 1; ; number++) {
    try {
      await files.background.createDirectory(`${path}/${number}`);
      return number;
    } catch (error) {
      if (!(error instanceof FileError && error.code === 'FILE_EXISTS')) throw error;
    }
  }
}

/** The states under `path` that {@link StagedState.keep} has marked. Methods throw FileError. */
export function keptStates<B extends Backend>(
  path: string,
  files: FileSystem,
  openBackend: OpenBackend<B>,
): KeptStates {
  /** The state that `open` returned last. It is being installed, or already is. */
  let opened: { number: number; index: LogIndex } | undefined;
  /** The states that are being removed, which may still have their markers. */
  const removing = new Set<number>();
  const all = (): { number: number; index: LogIndex }[] =>
    (isDirectory(files, path) ? othersThan(files, path, readPointer(files, path)) : []).flatMap(
      (number) => {
        const index = markedIndex(files, `${path}/${number}`);
        return index === undefined || removing.has(number) ? [] : [{ number, index }];
      },
    );
  return {
    has: (index) => all().some((one) => one.index === index),
    open: async (index) => {
      const found = all().find((one) => one.index === index);
      const { number } = defined(found, 'only a kept state is opened');
      opened = found;
      return readyState(
        files,
        { path, number },
        await openBackend(`${path}/${number}`, 'existing'),
      );
    },
    removeThrough: async (last) => {
      const outdated = all().filter(
        ({ number, index }) =>
          index <= last && !(number === opened?.number && index === opened.index),
      );
      for (const { number } of outdated) removing.add(number);
      try {
        for (const { number } of outdated) await removeState(files, `${path}/${number}`);
      } finally {
        for (const { number } of outdated) removing.delete(number);
      }
    },
  };
}

function readyState(
  files: FileSystem,
  { path, number }: { readonly path: string; readonly number: number },
  backend: Backend,
): ReadyState {
  const folder = `${path}/${number}`;
  let previous: number | undefined;
  let isAdopted = false;
  return {
    backend,
    adopt: async () => {
      previous = readPointer(files, path);
      // LevelDB does not sync the names of its files.
      await files.background.syncDirectory(folder);
      await writePointer(files, path, number);
      isAdopted = true;
      await removeMarker(files, folder);
    },
    // Removes no other directory, since one may be receiving the next snapshot.
    removePrevious: async (yieldTurn) => {
      if (previous === undefined || previous === number) return;
      assert(isAdopted, 'the previous state stays until the new pointer is durable');
      // File by file, so that `yieldTurn` can abort the removal of a large state.
      for (const name of files.list(`${path}/${previous}`)) {
        await files.background.remove(`${path}/${previous}/${name}`);
        await yieldTurn();
      }
      await files.background.remove(`${path}/${previous}`);
    },
  };
}

function markedIndex(files: FileSystem, folder: string): LogIndex | undefined {
  try {
    const marker = files.list(folder).find((name) => MARKER.test(name));
    return marker === undefined ? undefined : Number(MARKER.exec(marker)?.[1]);
  } catch (error) {
    // Its removal was in progress when the parent was listed.
    if (error instanceof FileError && error.code === 'FILE_NOT_FOUND') return undefined;
    throw error;
  }
}

async function removeMarker(files: FileSystem, folder: string): Promise<void> {
  const index = markedIndex(files, folder);
  if (index === undefined) return;
  await files.background.remove(`${folder}/snapshot-${index}`);
  await files.background.syncDirectory(folder);
}

/** Removes the marker first, so that a partly removed state is never mistaken for complete. */
async function removeState(files: FileSystem, folder: string): Promise<void> {
  await removeMarker(files, folder);
  await files.background.remove(folder);
}

function numberedDirectories(files: FileSystem, path: string): number[] {
  return files
    .list(path)
    .filter((name) => /^[1-9][0-9]*$/.test(name) && isDirectory(files, `${path}/${name}`))
    .map(Number);
}

/** Plain files are ignored: some editors, for example, create probe files with numeric names. */
function isDirectory(files: FileSystem, path: string): boolean {
  return files.stat(path)?.isDirectory === true;
}

/**
 * Throws BACKEND_CORRUPT if the pointer and the directories disagree in a way that no crash can
 * cause. The member would otherwise start with the wrong backend, or with an empty one.
 */
function checkDirectories(path: string, current: number | undefined, numbers: number[]): void {
  if (current !== undefined && !numbers.includes(current)) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `${path} is incomplete: its current backend directory, ${current}, is missing`,
    );
  }
  // A crash during the first start can leave directory 1, with no data, and no pointer.
  if (current === undefined && numbers.some((number) => number !== FIRST_NUMBER)) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `${path} has backend directories, but the file that names the current one is missing`,
    );
  }
}

/** Needs no sync, like `removePrevious`: the next start removes what a power loss brings back. */
async function removeOthers(files: FileSystem, path: string, number: number): Promise<void> {
  const others = othersThan(files, path, number).filter(
    (other) => markedIndex(files, `${path}/${other}`) === undefined,
  );
  for (const other of others) await files.background.remove(`${path}/${other}`);
}

function othersThan(files: FileSystem, path: string, number: number | undefined): number[] {
  return numberedDirectories(files, path).filter((other) => other !== number);
}
