/**
 * Temporary files for long responses. They have no name, so a crash leaves none behind. They use only
 * space that the member can spare, and are deleted as soon as it may need that space.
 */
import { randomUUID } from 'node:crypto';
import { constants } from 'node:fs';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { type Chunks, lengthOf } from '../../../base/chunks.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { SpoolFile } from '../../../base/spool.ts';
import { noSpaceText } from './disk-space.ts';

/** A write must leave this much space free, or the total size of all spool files if larger. */
export const FREE_BYTES_MIN: number = 512 * 1024 * 1024;
export const SPACE_CHECK_MS = 1000;

interface OpenFile {
  handle: Promise<FileHandle> | undefined;
  bytes: number;
}

export interface SpoolFilesPorts {
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly logger: Logger;
  readonly freeBytes: (directory: string) => Promise<number>;
  /** How many files the process may have open, if that is known. */
  readonly openFilesLimit?: number | undefined;
}

export class SpoolFiles {
  readonly #directory: string;
  readonly #ports: SpoolFilesPorts;
  /** Least recently used first. */
  readonly #files = new Set<OpenFile>();
  /** Closes the file of a response that is dropped before it is sent. */
  readonly #finalizer = new FinalizationRegistry((file: OpenFile) => this.#close(file));
  /** One write at a time, so that a slow disk leaves the thread pool to the backend. */
  #lastWrite: Promise<unknown> = Promise.resolve();
  #spaceCheck: Timer | undefined;
  #bytes = 0;
  #isCheckingSpace = false;

  constructor(directory: string, ports: SpoolFilesPorts) {
    this.#directory = directory;
    this.#ports = ports;
  }

  /** The size of all files. */
  get bytes(): number {
    return this.#bytes;
  }

  create(): SpoolFile {
    const file: OpenFile = { handle: undefined, bytes: 0 };
    this.#files.add(file);
    this.#spaceCheck ??= this.#ports.scheduler.every(SPACE_CHECK_MS, () => void this.#checkSpace());
    const spoolFile: SpoolFile = {
      write: (offset, chunks) => this.#enqueueWrite(file, offset, chunks),
      read: (offset, length) => this.#read(file, offset, length),
      close: () => this.#close(file),
    };
    this.#finalizer.register(spoolFile, file);
    return spoolFile;
  }

  closeAll(): void {
    for (const file of this.#files) this.#close(file);
  }

  #enqueueWrite(file: OpenFile, offset: number, chunks: Chunks): Promise<void> {
    const written = this.#lastWrite.then(() => this.#write(file, offset, chunks));
    this.#lastWrite = written.catch((error: unknown) => {
      if (!this.#files.has(file)) return;
      this.#ports.logger.warn('failed to spool a long response; keeping it in memory', { error });
    });
    return written;
  }

  async #write(file: OpenFile, offset: number, chunks: Chunks): Promise<void> {
    const length = lengthOf(chunks);
    const free = await this.#ports.freeBytes(this.#directory);
    const needed = length + Math.max(FREE_BYTES_MIN, this.#bytes + length);
    if (free < needed) throw this.#noSpace(noSpaceText(needed, free));
    const handle = this.#use(file);
    file.bytes += length;
    this.#bytes += length;
    const { bytesWritten } = await (await handle).writev([...chunks], offset);
    if (bytesWritten < length) throw this.#noSpace('short write');
  }

  async #read(file: OpenFile, offset: number, length: number): Promise<Uint8Array> {
    const handle = await this.#use(file);
    const { buffer, bytesRead } = await handle.read(new Uint8Array(length), 0, length, offset);
    return buffer.subarray(0, bytesRead);
  }

  #use(file: OpenFile): Promise<FileHandle> {
    if (!this.#files.delete(file)) throw this.#noSpace('the file was deleted to free space');
    this.#files.add(file);
    return (file.handle ??= this.#open());
  }

  /** Limits descriptor use, since a single connection can cause any number of spool files. */
  async #open(): Promise<FileHandle> {
    const { openFilesLimit: limit = Infinity } = this.#ports;
    const handle = await openUnnamed(this.#directory);
    // A new descriptor has the lowest number that is free.
    if (this.#files.size <= limit / 4 && handle.fd < limit / 2) return handle;
    await handle.close();
    throw this.#noSpace(`too many open files: the limit of this process is ${limit} (ulimit -n)`);
  }

  /** Deletes files, least recently used first, until half of FREE_BYTES_MIN is free. */
  async #checkSpace(): Promise<void> {
    // While the disk hangs, further checks would fill the thread pool.
    if (this.#isCheckingSpace) return;
    this.#isCheckingSpace = true;
    let missing = FREE_BYTES_MIN / 2 - (await this.#ports.freeBytes(this.#directory));
    this.#isCheckingSpace = false;
    for (const file of this.#files) {
      if (missing <= 0) return;
      if (file.bytes === 0) continue;
      this.#ports.logger.warn('deleted a spooled response to free space', { bytes: file.bytes });
      missing -= file.bytes;
      this.#close(file);
    }
  }

  #close(file: OpenFile): void {
    if (!this.#files.delete(file)) return;
    this.#bytes -= file.bytes;
    // `close` waits for pending reads and writes. Nothing is lost if it fails.
    file.handle?.then((handle) => handle.close()).catch(() => undefined);
    if (this.#files.size > 0) return;
    this.#spaceCheck?.cancel();
    this.#spaceCheck = undefined;
  }

  #noSpace(message: string): FileError {
    return new FileError('FILE_NO_SPACE', { path: this.#directory, message });
  }
}

/** Missing from Node's constants. Some Linux file systems, such as NFS, do not support it. */
const O_TMPFILE = 0o20000000 | constants.O_DIRECTORY;

async function openUnnamed(directory: string): Promise<FileHandle> {
  if (process.platform !== 'linux') return openAndUnlink(directory);
  // File systems and sandboxes differ in their error. Any other cause fails the second attempt too.
  return open(directory, O_TMPFILE | constants.O_RDWR, 0o600).catch(() => openAndUnlink(directory));
}

/** A crash between the two steps leaves an empty file. */
async function openAndUnlink(directory: string): Promise<FileHandle> {
  const path = join(directory, `.spool-${randomUUID()}`);
  const handle = await open(path, 'wx+', 0o600);
  await unlink(path).catch(async (error: unknown) => {
    await handle.close();
    throw error;
  });
  return handle;
}
