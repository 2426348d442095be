/**
 * The folder of the backend, `member/kv`: state is stored in the numbered folder inside it that the
 * pointer names. A snapshot is installed by filling the folder with the next number and then
 * setting the pointer. Numbered folders beside the one it names are unfinished or outdated, unless
 * they have a marker `snapshot-<index>`: those are complete, and wait to be installed.
 *
 * The backend's lock on its folder is the lock of the whole data directory. So this is the first
 * thing a member opens, and nothing is removed before the lock is held.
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

/** Opens the backend in a folder; `create` makes one there, `existing` rejects if there is none. */
export type OpenBackend<B extends Backend> = (
  folder: string,
  mode: 'create' | 'existing',
) => Promise<B>;

/**
 * Opens the state under `path`, creating it when there is none; the parent folder must be there,
 * and synced. Throws BACKEND_LOCKED when another process has the state open, BACKEND_CORRUPT when
 * pointer and folders contradict each other, and FileError.
 */
export async function openStateDir<B extends Backend>(
  path: string,
  files: FileSystem,
  openBackend: OpenBackend<B>,
): Promise<B> {
  files.makeDirectory(path);
  const pointed = readPointer(files, path);
  const number = pointed ?? FIRST_NUMBER;
  checkFolders(path, pointed, numberedFolders(files, path));
  const folder = `${path}/${number}`;
  files.makeDirectory(folder);
  const backend = await openBackend(folder, pointed === undefined ? 'create' : 'existing');
  try {
    // Another process may have installed a snapshot and let go of the folder we opened just now.
    if (readPointer(files, path) !== pointed) {
      throw new BackendError('BACKEND_LOCKED', `${path} is in use by another process`);
    }
    await syncNames(files, path);
    if (pointed === undefined) {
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
 * A killed process may have left a row file, a marker or the pointer with an unsynced name, which
 * this process is about to rely on. Nor does LevelDB sync the name of its last file.
 */
async function syncNames(files: FileSystem, path: string): Promise<void> {
  for (const number of numberedFolders(files, path)) {
    await files.background.syncDirectory(`${path}/${number}`);
  }
  await files.background.syncDirectory(path);
}

/**
 * Begins a state in a folder with an unused number, beside the current one, whose backend must be
 * open: its lock is that of the data directory. Rejects with BackendError and FileError.
 */
export async function stageState<B extends Backend>(
  path: string,
  files: FileSystem,
  openBackend: OpenBackend<B>,
): Promise<StagedState> {
  const number = await createNumberedFolder(files, path);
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
      // The names of all files first: a crash must not keep the marker without them.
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
async function createNumberedFolder(files: FileSystem, path: string): Promise<number> {
  for (let number = Math.max(...numberedFolders(files, path), FIRST_NUMBER) + 1; ; number++) {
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
  /** The state that is being installed, or was last. */
  let opened: { number: number; index: LogIndex } | undefined;
  /** The states that are being removed, which may still have their markers. */
  const removing = new Set<number>();
  const all = (): { number: number; index: LogIndex }[] =>
    (isFolder(files, path) ? othersThan(files, path, readPointer(files, path)) : []).flatMap(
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
  let former: number | undefined;
  let isAdopted = false;
  return {
    backend,
    adopt: async () => {
      former = readPointer(files, path);
      // LevelDB does not sync the names of its files.
      await files.background.syncDirectory(folder);
      await writePointer(files, path, number);
      isAdopted = true;
      await removeMarker(files, folder);
    },
    // Only that one: another folder may be receiving the next snapshot.
    removePrevious: async (yieldTurn) => {
      if (former === undefined || former === number) return;
      assert(isAdopted, 'the previous state stays until the new pointer is durable');
      // File by file, so that `yieldTurn` can abort the removal of a large state.
      for (const name of files.list(`${path}/${former}`)) {
        await files.background.remove(`${path}/${former}/${name}`);
        await yieldTurn();
      }
      await files.background.remove(`${path}/${former}`);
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

/** The marker goes first, so that a partly removed state is never taken for a complete one. */
async function removeState(files: FileSystem, folder: string): Promise<void> {
  await removeMarker(files, folder);
  await files.background.remove(folder);
}

function numberedFolders(files: FileSystem, path: string): number[] {
  return files
    .list(path)
    .filter((name) => /^[1-9][0-9]*$/.test(name) && isFolder(files, `${path}/${name}`))
    .map(Number);
}

/** Only folders are ours: editors, for one, try out file names, which may be numbers. */
function isFolder(files: FileSystem, path: string): boolean {
  return files.stat(path)?.isDirectory === true;
}

/**
 * Throws BACKEND_CORRUPT for a pointer and folders that no crash of ours can leave: a start would
 * be one on the wrong state, or on none.
 */
function checkFolders(path: string, pointed: number | undefined, numbers: number[]): void {
  if (pointed !== undefined && !numbers.includes(pointed)) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `${path} is incomplete: its current backend directory, ${pointed}, is missing`,
    );
  }
  // A first start may have ended before it wrote the pointer: then there is folder 1, still empty.
  if (pointed === undefined && numbers.some((number) => number !== FIRST_NUMBER)) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `${path} has backend directories, but the file that names the current one is missing`,
    );
  }
}

/** Needs no sync, nor does `removePrevious`: the next start removes what a power loss brings back. */
async function removeOthers(files: FileSystem, path: string, number: number): Promise<void> {
  const others = othersThan(files, path, number).filter(
    (other) => markedIndex(files, `${path}/${other}`) === undefined,
  );
  for (const other of others) await files.background.remove(`${path}/${other}`);
}

function othersThan(files: FileSystem, path: string, number: number | undefined): number[] {
  return numberedFolders(files, path).filter((other) => other !== number);
}
