/** One row file: chunks are appended to it, and read from anywhere in it, by Node's thread pool. */
import fs from 'node:fs';
import { promisify } from 'node:util';
import { BackendError } from '../../../base/ports/backend.ts';
import { asFileError, FILE_MODE } from '../../platform/node-file-system.ts';
import type { ReadPace } from './read-pace.ts';

const openFile = promisify(fs.open);
const closeFile = promisify(fs.close);
const readFile = promisify(fs.read);
const writeFile = promisify(fs.writev);
const truncateFile = promisify(fs.ftruncate);
const syncFile = promisify(fs.fdatasync);

export type RowFileMode = 'create' | 'append' | 'read';
const FLAGS: Record<RowFileMode, string> = { create: 'wx+', append: 'r+', read: 'r' };

/** How many pages one call writes; the system takes 1024 at most. */
const PAGES_PER_WRITE = 1000;

export class RowFile {
  readonly path: string;
  readonly #descriptor: number;
  #sizeBytes: number;
  /** How many operations use the descriptor now. */
  #busy = 0;
  /** Set by {@link close}; called when nothing uses the descriptor any more. */
  #onIdle: (() => void) | undefined;

  private constructor(path: string, descriptor: number, sizeBytes: number) {
    this.path = path;
    this.#descriptor = descriptor;
    this.#sizeBytes = sizeBytes;
  }

  static async open(path: string, mode: RowFileMode): Promise<RowFile> {
    return attempt('open', path, async () => {
      const descriptor = await openFile(path, FLAGS[mode], FILE_MODE);
      return new RowFile(path, descriptor, fs.fstatSync(descriptor).size);
    });
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Writes the pages to the end of the file. Only one call may be going on at a time. */
  append(pages: readonly Uint8Array[]): Promise<void> {
    return this.#use('write', async () => {
      let left = pages;
      while (left.length > 0) {
        const some = left.slice(0, PAGES_PER_WRITE);
        const { bytesWritten } = await writeFile(this.#descriptor, some, this.#sizeBytes);
        this.#sizeBytes += bytesWritten;
        left = behind(left, bytesWritten);
      }
    });
  }

  /** Cuts the file off at `sizeBytes`. Must not overlap with an append. */
  truncate(sizeBytes: number): Promise<void> {
    return this.#use('truncate', async () => {
      await truncateFile(this.#descriptor, sizeBytes);
      this.#sizeBytes = sizeBytes;
    });
  }

  sync(): Promise<void> {
    return this.#use('sync', () => syncFile(this.#descriptor));
  }

  /** Fills `bytes` from `offset` on, and returns them; fewer where the file ends. */
  read(offset: number, bytes: Uint8Array): Promise<Uint8Array> {
    return this.#use('read', async () => {
      const { length } = bytes;
      let at = 0;
      while (at < length) {
        const { bytesRead } = await readFile(this.#descriptor, bytes, at, length - at, offset + at);
        if (bytesRead === 0) break;
        at += bytesRead;
      }
      return at === length ? bytes : bytes.subarray(0, at);
    });
  }

  /** As {@link read}, but synchronously. Tells `pace` how long that took. */
  readSync(offset: number, bytes: Uint8Array, pace: ReadPace): Uint8Array {
    this.#assertOpen();
    try {
      const { length } = bytes;
      const startMs = performance.now();
      let at = 0;
      while (at < length) {
        const bytesRead = fs.readSync(this.#descriptor, bytes, at, length - at, offset + at);
        if (bytesRead === 0) break;
        at += bytesRead;
      }
      pace.observe(length, startMs, performance.now());
      return bytes.subarray(0, at);
    } catch (cause) {
      throw fileError('read', this.path, cause);
    }
  }

  /** Closes the file when all operations on it have ended. */
  async close(): Promise<void> {
    if (this.#onIdle !== undefined) return;
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      if (this.#busy === 0) resolve();
    });
    await attempt('close', this.path, () => closeFile(this.#descriptor));
  }

  async #use<T>(operation: string, run: () => Promise<T>): Promise<T> {
    this.#assertOpen();
    this.#busy++;
    try {
      return await attempt(operation, this.path, run);
    } finally {
      this.#leave();
    }
  }

  #assertOpen(): void {
    if (this.#onIdle !== undefined) throw new BackendError('BACKEND_CLOSED', 'backend is closed');
  }

  #leave(): void {
    this.#busy--;
    if (this.#busy === 0) this.#onIdle?.();
  }
}

/** The bytes of `pages` behind the first `count` of them. */
function behind(pages: readonly Uint8Array[], count: number): Uint8Array[] {
  let left = count;
  const at = pages.findIndex((page) => {
    if (page.length > left) return true;
    left -= page.length;
    return false;
  });
  const [first, ...rest] = at < 0 ? [] : pages.slice(at);
  return first === undefined ? [] : [first.subarray(left), ...rest];
}

async function attempt<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    throw fileError(operation, path, cause);
  }
}

function fileError(operation: string, path: string, cause: unknown): BackendError {
  const error = asFileError(operation, path, cause);
  return new BackendError('BACKEND_IO', `backend: ${error.message}`, error);
}
