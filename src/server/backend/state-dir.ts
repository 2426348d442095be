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
import { defined } from '../../base/assert.ts';
import type { LogIndex } from '../../base/ids.ts';
import { type Backend, BackendError } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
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
    if (pointed === undefined) {
      // LevelDB does not sync the name of its last file, without which the folder is no store.
      files.syncDirectory(folder);
      files.syncDirectory(dirname(path));
      writePointer(files, path, number);
    }
    removeMarker(files, folder);
    removeOthers(files, path, number);
  } catch (error) {
    await backend.close();
    throw error;
  }
  return backend;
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
  const number = Math.max(...numberedFolders(files, path), FIRST_NUMBER) + 1;
  const folder = `${path}/${number}`;
  files.makeDirectory(folder);
  const backend = await openBackend(folder, 'create').catch((error: unknown) => {
    files.removeTree(folder);
    throw error;
  });
  return {
    ...readyState(files, { path, number }, backend),
    directory: folder,
    keep: async (index) => {
      await backend.close();
      // The names of all files first: a crash must not keep the marker without them.
      files.syncDirectory(folder);
      files.open(`${folder}/snapshot-${index}`, 'create').close();
      files.syncDirectory(folder);
      files.syncDirectory(path);
    },
    discard: async () => {
      await backend.close();
      removeState(files, folder);
    },
  };
}

/** The states under `path` that {@link StagedState.keep} has marked. Methods throw FileError. */
export function keptStates<B extends Backend>(
  path: string,
  files: FileSystem,
  openBackend: OpenBackend<B>,
): KeptStates {
  /** The state that is being installed, or was last. */
  let opened: { number: number; index: LogIndex } | undefined;
  const all = (): { number: number; index: LogIndex }[] =>
    (isFolder(files, path) ? othersThan(files, path, readPointer(files, path)) : []).flatMap(
      (number) => {
        const index = markedIndex(files, `${path}/${number}`);
        return index === undefined ? [] : [{ number, index }];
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
    removeThrough: (last) => {
      for (const { number, index } of all()) {
        const isOpened = number === opened?.number && index === opened.index;
        if (index <= last && !isOpened) removeState(files, `${path}/${number}`);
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
  return {
    backend,
    adopt: () => {
      former = readPointer(files, path);
      // LevelDB does not sync the names of its files.
      files.syncDirectory(folder);
      writePointer(files, path, number);
      removeMarker(files, folder);
    },
    // Only that one: another folder may be receiving the next snapshot.
    removeFormer: async (yieldTurn) => {
      if (former === undefined || former === number) return;
      // File by file: to remove those of a large state takes long.
      for (const name of files.list(`${path}/${former}`)) {
        files.removeTree(`${path}/${former}/${name}`);
        await yieldTurn();
      }
      files.removeTree(`${path}/${former}`);
      files.syncDirectory(path);
    },
  };
}

function markedIndex(files: FileSystem, folder: string): LogIndex | undefined {
  const marker = files.list(folder).find((name) => MARKER.test(name));
  return marker === undefined ? undefined : Number(MARKER.exec(marker)?.[1]);
}

function removeMarker(files: FileSystem, folder: string): void {
  const index = markedIndex(files, folder);
  if (index === undefined) return;
  files.remove(`${folder}/snapshot-${index}`);
  files.syncDirectory(folder);
}

/** The marker goes first, so that a partly removed state is never taken for a complete one. */
function removeState(files: FileSystem, folder: string): void {
  removeMarker(files, folder);
  files.removeTree(folder);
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

function removeOthers(files: FileSystem, path: string, number: number): void {
  const others = othersThan(files, path, number).filter(
    (other) => markedIndex(files, `${path}/${other}`) === undefined,
  );
  for (const other of others) files.removeTree(`${path}/${other}`);
  if (others.length > 0) files.syncDirectory(path);
}

function othersThan(files: FileSystem, path: string, number: number | undefined): number[] {
  return numberedFolders(files, path).filter((other) => other !== number);
}
