/** Implements {@link FileSystem} with `node:fs`. */
import fs from 'node:fs';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import { getSystemErrorMap, promisify } from 'node:util';
import {
  type BackgroundFile,
  type BackgroundFiles,
  type BatchedRead,
  FileError,
  type FileErrorCode,
  type FileHandle,
  type FileStat,
  type FileSystem,
  type OpenMode,
} from '../../../base/ports/file-system.ts';
import { ReaderThread } from '../reader-thread/reader-thread.ts';
import { BlockFreeing } from './block-freeing.ts';
import { tryFallocate } from './fallocate.ts';
import { CAN_SYNC_DIRECTORIES } from './file-rules.ts';

export const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;
const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = fs.constants;
const OPEN_FLAGS: Record<OpenMode, number> = {
  read: O_RDONLY,
  write: O_RDWR,
  create: O_RDWR | O_CREAT | O_EXCL,
};

const ERROR_CODES: Readonly<Record<string, FileErrorCode>> = {
  ENOENT: 'FILE_NOT_FOUND',
  ENOTDIR: 'FILE_NOT_FOUND',
  EEXIST: 'FILE_EXISTS',
  ENOTEMPTY: 'FILE_EXISTS',
  ENOSPC: 'FILE_NO_SPACE',
  EDQUOT: 'FILE_NO_SPACE',
  EACCES: 'FILE_NO_PERMISSION',
  EPERM: 'FILE_NO_PERMISSION',
  EROFS: 'FILE_NO_PERMISSION',
};

/** Zeros to fill new files with; one mebibyte at a time keeps the number of system calls small. */
const ZEROS = new Uint8Array(1024 * 1024);

/** The number of buffers per `writev`. The system's limit (IOV_MAX) is 1,024. */
const PARTS_PER_WRITE = 1000;

/** One for the process, also if it has several members. */
const READER = new ReaderThread();

const openAsync = promisify(fs.open);
const closeAsync = promisify(fs.close);
const fstatAsync = promisify(fs.fstat);
const readAsync = promisify(fs.read);
const writeAsync = promisify(fs.writev);
const truncateAsync = promisify(fs.ftruncate);

export interface NodeFileSystemOptions {
  /** Skips all fsyncs, so a power loss may undo writes. */
  readonly unsafeNoFsync?: boolean;
}

export class NodeFileSystem implements FileSystem {
  readonly background: BackgroundFiles;
  readonly #syncs: boolean;
  readonly #freeing = new BlockFreeing();

  constructor({ unsafeNoFsync = false }: NodeFileSystemOptions = {}) {
    this.#syncs = !unsafeNoFsync;
    this.background = backgroundFiles(this.#syncs);
  }

  open(filePath: string, mode: OpenMode): FileHandle {
    const descriptor = attempt('open', filePath, () =>
      fs.openSync(filePath, OPEN_FLAGS[mode], FILE_MODE),
    );
    return new NodeFileHandle(filePath, descriptor, this.#syncs);
  }

  readFile(filePath: string): Uint8Array {
    const bytes = attempt('read', filePath, () => fs.readFileSync(filePath));
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  stat(filePath: string): FileStat | undefined {
    try {
      const found = attempt('stat', filePath, () => fs.statSync(filePath));
      return { isDirectory: found.isDirectory(), sizeBytes: found.size, modifiedMs: found.mtimeMs };
    } catch (error) {
      if (error instanceof FileError && error.code === 'FILE_NOT_FOUND') return undefined;
      throw error;
    }
  }

  list(directory: string): string[] {
    return attempt('list', directory, () => fs.readdirSync(directory, 'buffer'))
      .sort((a, b) => a.compare(b))
      .map((name) => name.toString());
  }

  makeDirectory(directory: string): void {
    attempt('make directory', directory, () => makeDirectories(directory));
  }

  rename(from: string, to: string): void {
    attempt('rename', from, () => {
      fs.renameSync(from, to);
    });
  }

  remove(filePath: string): void {
    attempt('remove', filePath, () => {
      this.#freeing.unlink(filePath);
    });
  }

  removeTree(directory: string): void {
    attempt('remove', directory, () => {
      this.#freeing.unlinkFiles(directory);
      fs.rmSync(directory, { recursive: true, force: true });
    });
  }

  syncDirectory(directory: string): void {
    attempt('sync', directory, () => {
      const descriptor = fs.openSync(directory, 'r');
      try {
        if (this.#syncs && CAN_SYNC_DIRECTORIES) fs.fsyncSync(descriptor);
      } finally {
        fs.closeSync(descriptor);
      }
    });
  }
}

/** File operations that run in libuv's thread pool. */
function backgroundFiles(syncs: boolean): BackgroundFiles {
  const { open, mkdir, readdir, rename, unlink } = fs.promises;
  return {
    open: (path, mode) =>
      attemptAsync('open', path, async () => {
        const descriptor = await openAsync(path, OPEN_FLAGS[mode], FILE_MODE);
        const size = mode === 'create' ? 0 : (await fstatAsync(descriptor)).size;
        return new NodeBackgroundFile(path, descriptor, syncs, size);
      }),
    stat: statAsync,
    list: (path) => attemptAsync('list', path, () => readdir(path)),
    removeFile: (path) => attemptAsync('remove', path, () => unlink(path)),
    createFile: async (path, content) => {
      const file = await attemptAsync('open', path, () => open(path, 'wx', FILE_MODE));
      try {
        if (content === undefined) return;
        await attemptAsync('write', path, () => file.writeFile(content));
        if (syncs) await attemptAsync('sync', path, () => file.datasync());
      } finally {
        await attemptAsync('close', path, () => file.close());
      }
    },
    createDirectory: (path) =>
      attemptAsync('make directory', path, () => mkdir(path, DIRECTORY_MODE)),
    rename: (from, to) => attemptAsync('rename', from, () => rename(from, to)),
    remove: (path) => attemptAsync('remove', path, () => removeOneByOne(path)),
    syncDirectory: (path) =>
      attemptAsync('sync', path, async () => {
        const directory = await open(path, 'r');
        try {
          if (syncs && CAN_SYNC_DIRECTORIES) await directory.sync();
        } finally {
          await directory.close();
        }
      }),
  };
}

async function statAsync(path: string): Promise<FileStat | undefined> {
  try {
    const found = await fs.promises.stat(path);
    return { isDirectory: found.isDirectory(), sizeBytes: found.size };
  } catch (cause) {
    const error = asFileError('stat', path, cause);
    if (error.code === 'FILE_NOT_FOUND') return undefined;
    throw error;
  }
}

/**
 * Node's `rm` unlinks all files at once, which would fill the thread pool and stall the backend.
 */
async function removeOneByOne(path: string): Promise<void> {
  const { lstat, readdir, rmdir, unlink } = fs.promises;
  try {
    if (!(await lstat(path)).isDirectory()) return await unlink(path);
    for (const name of await readdir(path)) await removeOneByOne(`${path}/${name}`);
    await rmdir(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** Like `mkdir -p`. Node's `recursive` option misreports a read-only volume as ENOENT. */
function makeDirectories(directory: string): void {
  try {
    fs.mkdirSync(directory, { mode: DIRECTORY_MODE });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const parent = dirname(directory);
    if (code === 'ENOENT' && parent !== directory) {
      makeDirectories(parent);
      fs.mkdirSync(directory, { mode: DIRECTORY_MODE });
    } else if (code !== 'EEXIST' || !fs.statSync(directory).isDirectory()) {
      throw error;
    }
  }
}

class NodeFileHandle implements FileHandle {
  readonly path: string;
  readonly #descriptor: number;
  readonly #syncs: boolean;

  constructor(filePath: string, descriptor: number, syncs: boolean) {
    this.path = filePath;
    this.#descriptor = descriptor;
    this.#syncs = syncs;
  }

  sizeBytes(): number {
    return attempt('stat', this.path, () => fs.fstatSync(this.#descriptor).size);
  }

  read(target: Uint8Array, position: number): number {
    try {
      let read = 0;
      while (read < target.length) {
        const length = target.length - read;
        const bytesRead = fs.readSync(this.#descriptor, target, read, length, position + read);
        if (bytesRead === 0) break;
        read += bytesRead;
      }
      return read;
    } catch (cause) {
      throw asFileError('read', this.path, cause);
    }
  }

  write(bytes: Uint8Array, position: number): void {
    attempt('write', this.path, () => {
      this.#writeAll(bytes, position);
    });
  }

  truncate(sizeBytes: number): void {
    attempt('truncate', this.path, () => {
      fs.ftruncateSync(this.#descriptor, sizeBytes);
    });
  }

  preallocate(sizeBytes: number): void {
    attempt('preallocate', this.path, () => {
      const start = this.sizeBytes();
      if (start >= sizeBytes || tryFallocate(this.#descriptor, start, sizeBytes)) return;
      this.writeZeros(start, sizeBytes);
    });
  }

  tryAllocate(start: number, end: number): boolean {
    return attempt('preallocate', this.path, () => tryFallocate(this.#descriptor, start, end));
  }

  writeZeros(start: number, end: number): void {
    attempt('preallocate', this.path, () => {
      for (let at = start; at < end; at += ZEROS.length) {
        this.#writeAll(ZEROS.subarray(0, Math.min(ZEROS.length, end - at)), at);
      }
    });
  }

  dataSync(): void {
    if (!this.#syncs) return;
    attempt('sync', this.path, () => {
      fs.fdatasyncSync(this.#descriptor);
    });
  }

  async dataSyncAsync(): Promise<void> {
    if (!this.#syncs) return;
    await promisify(fs.fdatasync)(this.#descriptor).catch((cause: unknown) => {
      throw asFileError('sync', this.path, cause);
    });
  }

  close(): void {
    attempt('close', this.path, () => {
      fs.closeSync(this.#descriptor);
    });
  }

  #writeAll(bytes: Uint8Array, position: number): void {
    let written = 0;
    while (written < bytes.length) {
      const length = bytes.length - written;
      written += fs.writeSync(this.#descriptor, bytes, written, length, position + written);
    }
  }
}

class NodeBackgroundFile implements BackgroundFile {
  readonly initialBytes: number;
  readonly #handle: NodeFileHandle;
  readonly #descriptor: number;

  constructor(path: string, descriptor: number, syncs: boolean, initialBytes: number) {
    this.#handle = new NodeFileHandle(path, descriptor, syncs);
    this.#descriptor = descriptor;
    this.initialBytes = initialBytes;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    try {
      let at = 0;
      while (at < target.length) {
        const length = target.length - at;
        const { bytesRead } = await readAsync(this.#descriptor, target, at, length, position + at);
        if (bytesRead === 0) break;
        at += bytesRead;
      }
      return at;
    } catch (cause) {
      throw asFileError('read', this.#handle.path, cause);
    }
  }

  readBatched(read: BatchedRead, onEnd: () => void): void {
    READER.add({ file: this, descriptor: this.#descriptor, read, onEnd });
  }

  readSync(target: Uint8Array, position: number): number {
    return this.#handle.read(target, position);
  }

  write(parts: readonly Uint8Array[], position: number): Promise<void> {
    return attemptAsync('write', this.#handle.path, async () => {
      for (let [left, at] = [parts, position]; left.length > 0;) {
        const batch = left.slice(0, PARTS_PER_WRITE);
        const { bytesWritten } = await writeAsync(this.#descriptor, batch, at);
        at += bytesWritten;
        left = withoutFirstBytes(left, bytesWritten);
      }
    });
  }

  truncate(sizeBytes: number): Promise<void> {
    return attemptAsync('truncate', this.#handle.path, () =>
      truncateAsync(this.#descriptor, sizeBytes),
    );
  }

  dataSync(): Promise<void> {
    return this.#handle.dataSyncAsync();
  }

  close(): Promise<void> {
    return attemptAsync('close', this.#handle.path, () => closeAsync(this.#descriptor));
  }
}

function withoutFirstBytes(parts: readonly Uint8Array[], count: number): Uint8Array[] {
  let left = count;
  for (const [at, part] of parts.entries()) {
    if (part.length > left) return [part.subarray(left), ...parts.slice(at + 1)];
    left -= part.length;
  }
  return [];
}

/** Runs one operation and turns what Node throws into a {@link FileError}. */
function attempt<T>(operation: string, filePath: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    throw asFileError(operation, filePath, cause);
  }
}

/** Runs one operation, and rejects with a {@link FileError} if it fails. */
export async function attemptAsync<T>(
  operation: string,
  path: string,
  run: () => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    throw asFileError(operation, path, cause);
  }
}

/** Converts an error that Node threw during `operation` on `path` to a {@link FileError}. */
export function asFileError(operation: string, path: string, cause: unknown): FileError {
  if (cause instanceof FileError) return cause;
  const { name, text } = systemErrorOf(cause);
  const message = `${operation} ${path}: ${name}${text === '' ? '' : `: ${text}`}`;
  return new FileError(ERROR_CODES[name] ?? 'FILE_IO', { path, message, cause });
}

/** The name of a system error, such as `ENOSPC`, and its text. */
function systemErrorOf(cause: unknown): { name: string; text: string } {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown';
  const errno = cause instanceof Error && 'errno' in cause ? Number(cause.errno) : Number.NaN;
  // EDQUOT is the only disk error that Node has no name for.
  if (errno === -constants.errno.EDQUOT) return { name: 'EDQUOT', text: 'disk quota exceeded' };
  const [name, text] = getSystemErrorMap().get(errno) ?? [code, ''];
  return { name, text };
}
