/**
 * Opens a stopped member's backend without changing its directory. LevelDB has no read-only mode, so
 * it runs on a shadow: a temporary directory with copies of its manifest and logs, and links to its
 * tables. Row files are read in place. Commits go to the shadow, and are lost when it closes.
 */
import fs from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { BackendError } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { freeBytes } from '../platform/files/disk-space.ts';
import { asFileError } from '../platform/files/node-file-system.ts';
import {
  ScratchDirectory,
  ScratchError,
  temporaryDirectories,
} from '../platform/files/scratch-directory.ts';
import type { LockAddon } from '../platform/files/wal-lock.ts';
import { requirePackage } from '../platform/installed-files.ts';
import { LevelBackend } from './level-backend.ts';
import { lockedError, openError } from './level-errors.ts';
import { currentManifest, fileName } from './level-files/manifest.ts';
import { type Machine, realMachine } from './rows/machine.ts';
import { PackedBackend } from './rows/packed-backend.ts';

export interface ShadowOptions {
  /** Lists and reads the backend's directory. */
  readonly files: Pick<FileSystem, 'list' | 'readFile'>;
  /** Where the command writes its result. It can hold the shadow if no temporary directory can. */
  readonly outputDirectory?: string | undefined;
}

/**
 * What keeps a member from starting on the original directory while the shadow reads its files. A
 * member's LevelDB needs the write lock on the file `LOCK`.
 *
 * - `held`: this process holds a read lock on that file, which needs no write access.
 * - `delegated`: read locks are unavailable here. The shadow links to that file, so that its own
 *   LevelDB takes the write lock.
 * - `none`: there is no such file, or read locks are unavailable and the file is read-only.
 */
type OriginalLock =
  { readonly kind: 'held'; readonly descriptor: number } | { readonly kind: 'delegated' | 'none' };

const LOCK = 'LOCK';
const COPIED = /^(?:CURRENT|MANIFEST-\d+|\d+\.log)$/;
const TABLE = /^\d+\.ldb$/;
/** LevelDB reports no errno. */
const NO_SPACE = /no space left on device|quota exceeded/i;
const UNSYNCED = { unsafeNoFsync: true };

/**
 * Rejects as `PackedBackend.open` does, or with FileError or ScratchError. Mode `create` gives an
 * empty backend, and does not access `directory`.
 */
export async function openShadowBackend(
  directory: string,
  mode: 'create' | 'existing',
  { files, outputDirectory }: ShadowOptions,
): Promise<PackedBackend> {
  const lock: OriginalLock = mode === 'existing' ? lockOriginal(directory) : { kind: 'none' };
  let scratch: ScratchDirectory | undefined;
  let isReleased = false;
  const release = (): void => {
    scratch?.remove();
    if (lock.kind === 'held' && !isReleased) fs.closeSync(lock.descriptor);
    isReleased = true;
  };
  try {
    const fill = mode === 'existing' ? await readLevelFiles(directory, files) : undefined;
    const parents = temporaryDirectories().concat(outputDirectory ?? []);
    const prepare = (path: string): void => {
      fill?.(path);
      if (lock.kind === 'delegated') linkOrCopy(resolve(directory, LOCK), join(path, LOCK));
    };
    // In a container, the data directory may be all that is writable.
    scratch = ScratchDirectory.create(parents, prepare, resolve(directory, '../../..'));
    if (mode === 'create')
      return await PackedBackend.open(scratch.path, mode, { ...UNSYNCED, onClosed: release });
    return await loadShadow(directory, scratch.path, release);
  } catch (error) {
    release();
    if (!(error instanceof BackendError) || scratch === undefined) throw error;
    if (NO_SPACE.test(error.message)) throw new ScratchError(error.message);
    throw new BackendError(error.code, error.message.split(scratch.path).join(directory), error);
  }
}

async function loadShadow(
  directory: string,
  shadow: string,
  onClosed: () => void,
): Promise<PackedBackend> {
  const entries = await LevelBackend.open(shadow, 'existing', UNSYNCED);
  // With this size, each commit begins a new row file, instead of appending to an original.
  const options = { rowFileBytes: 0, freeBytes: () => freeBytes(shadow), onClosed };
  return PackedBackend.load(directory, { entries, machine: shadowMachine(shadow) }, options);
}

/** Throws if a member is running. With a `delegated` lock, the shadow's LevelDB finds that out later. */
function lockOriginal(directory: string): OriginalLock {
  const path = join(directory, LOCK);
  let descriptor: number;
  try {
    descriptor = fs.openSync(path, 'r');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return { kind: 'none' };
    // On Windows, LevelDB locks the file by opening it exclusively.
    throw code === 'EBUSY' ? lockedError(directory, error) : asFileError('open', path, error);
  }
  try {
    const { tryLock } = requirePackage('fs-native-extensions') as LockAddon;
    if (tryLock(descriptor, { shared: true })) return { kind: 'held', descriptor };
  } catch {
    // The addon is missing, or the file system lacks this kind of lock.
    fs.closeSync(descriptor);
    return { kind: isWritable(path) ? 'delegated' : 'none' };
  }
  fs.closeSync(descriptor);
  throw lockedError(directory);
}

function isWritable(path: string): boolean {
  try {
    fs.accessSync(path, fs.constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns the function that fills a shadow. The original is read first, so that its errors are not blamed on a shadow. */
async function readLevelFiles(
  directory: string,
  files: ShadowOptions['files'],
): Promise<(shadow: string) => void> {
  const names = files.list(directory);
  const copies = names
    .filter((name) => COPIED.test(name))
    .map((name) => ({ name, bytes: files.readFile(join(directory, name)) }));
  const manifest = await currentManifest(directory).catch((error: unknown) => {
    throw openError(error, directory);
  });
  const live = new Set([...(manifest?.tables.keys() ?? [])].map((one) => fileName(one, 'ldb')));
  return (shadow) => {
    for (const { name, bytes } of copies) fs.writeFileSync(join(shadow, name), bytes);
    for (const name of names.filter((one) => TABLE.test(one))) {
      // LevelDB may reuse the number of an unlisted table, and would then write through a link.
      // `verifyLevelFiles` needs only the name of such a table.
      if (live.has(name)) linkOrCopy(resolve(directory, name), join(shadow, name));
      else fs.writeFileSync(join(shadow, name), '');
    }
  };
}

/** Symbolic links need a privilege on Windows, and some file systems have none. */
function linkOrCopy(original: string, path: string): void {
  try {
    fs.symlinkSync(original, path);
  } catch {
    fs.copyFileSync(original, path);
  }
}

/**
 * Creates row files in `shadow`, and removes none. Existing ones are opened only for reading, so a
 * truncation fails, which `RowFiles` tolerates.
 */
function shadowMachine(shadow: string): Machine {
  const machine = realMachine(UNSYNCED);
  const { background } = machine.disk;
  const skip = (): Promise<void> => Promise.resolve();
  const disk: Machine['disk'] = {
    remove: () => undefined,
    background: {
      ...background,
      open: (path, mode) =>
        mode === 'create'
          ? background.open(join(shadow, basename(path)), mode)
          : background.open(path, 'read'),
      removeFile: skip,
    },
  };
  return { ...machine, disk };
}
