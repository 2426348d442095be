/**
 * A log file with size-based rotation, following the rules and file names of lumberjack, which etcd
 * uses. The npm packages for this use streams, but log writes must be synchronous.
 */

import {
  close,
  closeSync,
  constants,
  createReadStream,
  createWriteStream,
  fstat,
  fstatSync,
  open,
  openSync,
  readdirSync,
  renameSync,
  statSync,
} from 'node:fs';
import { readdir, rename, stat, unlink } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip } from 'node:zlib';
import type { LogRotation } from '../../../member/config/log-rotation.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const COMPRESSED = '.gz';

export interface RotatingFileOptions {
  readonly rotation?: LogRotation | undefined;
  /** The mode of a new file. */
  readonly mode?: number;
  /** The file, if the caller has opened it for appending. */
  readonly opened?: OpenedFile | undefined;
}

export interface OpenedFile {
  readonly descriptor: number;
  readonly bytes: number;
}

export class RotatingFile {
  readonly #path: string;
  readonly #rotation: LogRotation | undefined;
  readonly #now: () => number;
  #descriptor: number;
  #bytes: number;
  #cleanup: Promise<void> = Promise.resolve();

  /** Opens or makes the file, or throws the system's error. Without `rotation` it just grows. */
  constructor(
    path: string,
    { rotation, mode = 0o666, opened }: RotatingFileOptions,
    now: () => number = Date.now,
  ) {
    this.#path = path;
    this.#rotation = rotation;
    this.#now = now;
    this.#descriptor = opened?.descriptor ?? openSync(path, 'a', mode);
    this.#bytes = opened?.bytes ?? fstatSync(this.#descriptor).size;
    if (rotation !== undefined) this.#scheduleCleanup(rotation);
  }

  /** Returns the descriptor for the next write of `bytes` bytes, after rotating if needed. */
  descriptorFor(bytes: number): number {
    const rotation = this.#count(bytes);
    if (rotation !== undefined) this.#rotate(rotation);
    return this.#descriptor;
  }

  /** {@link descriptorFor} for the main thread; one call at a time. Never rejects. */
  async descriptorForAsync(bytes: number): Promise<number> {
    const rotation = this.#count(bytes);
    if (rotation !== undefined) await this.#rotateAsync(rotation).catch(() => undefined);
    return this.#descriptor;
  }

  markFull(): void {
    this.#bytes = Infinity;
  }

  /** Resolves when old files are removed and compressed, as far as that is possible. */
  get cleanupDone(): Promise<void> {
    return this.#cleanup;
  }

  close(): Promise<void> {
    return promisify(close)(this.#descriptor);
  }

  /**
   * Adds `bytes` to the file size, and returns the rotation settings if the file is full. A failed
   * rotation is retried only after another `fileBytesMax` bytes.
   */
  #count(bytes: number): LogRotation | undefined {
    const isFull =
      this.#bytes > 0 && this.#bytes + bytes > (this.#rotation?.fileBytesMax ?? Infinity);
    this.#bytes = isFull ? bytes : this.#bytes + bytes;
    return isFull ? this.#rotation : undefined;
  }

  async #rotateAsync(rotation: LogRotation): Promise<void> {
    await rename(this.#path, backupPath(this.#path, this.#now(), rotation));
    const previous = this.#descriptor;
    const { mode } = await promisify(fstat)(previous);
    this.#descriptor = await promisify(open)(this.#path, 'a', mode);
    await promisify(close)(previous);
    this.#scheduleCleanup(rotation);
  }

  #rotate(rotation: LogRotation): void {
    try {
      renameSync(this.#path, backupPath(this.#path, this.#now(), rotation));
      const previous = this.#descriptor;
      this.#descriptor = openSync(this.#path, 'a', fstatSync(previous).mode);
      closeSync(previous);
    } catch {
      return;
    }
    this.#scheduleCleanup(rotation);
  }

  #scheduleCleanup(rotation: LogRotation): void {
    this.#cleanup = this.#cleanup
      .then(() => cleanUpBackups(this.#path, rotation, this.#now()))
      // The cleanup is retried after the next rotation.
      .catch(() => undefined);
  }
}

/** The path of a rotated file: `etcd.log` becomes `etcd-2026-12-19T02-08-56.123.log`. */
function backupPath(path: string, nowMs: number, { isLocalTime }: LogRotation): string {
  const offsetMs = isLocalTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0;
  const time = new Date(nowMs - offsetMs).toISOString().slice(0, -1).replaceAll(':', '-');
  const extension = extname(path);
  return `${path.slice(0, path.length - extension.length)}-${time}${extension}`;
}

/** Removes rotated files beyond the count or age limit, and compresses the rest if configured. */
async function cleanUpBackups(path: string, rotation: LogRotation, nowMs: number): Promise<void> {
  const { ageDaysMax, backupsMax, isCompressed } = rotation;
  const directory = dirname(path);
  const backups = backupsOf(path, await readdir(directory));
  const oldestMs = ageDaysMax === 0 ? -Infinity : nowMs - ageDaysMax * DAY_MS;
  const kept = backups.slice(0, backupsMax || Infinity).filter(({ atMs }) => atMs >= oldestMs);
  for (const { names } of backups.filter((backup) => !kept.includes(backup))) {
    for (const name of names) await unlink(join(directory, name));
  }
  if (!isCompressed) return;
  for (const name of kept.flatMap(({ names }) => names)) {
    if (!name.endsWith(COMPRESSED)) await compress(join(directory, name));
  }
}

async function compress(path: string): Promise<void> {
  const { mode } = await stat(path);
  await pipeline(
    createReadStream(path),
    createGzip(),
    createWriteStream(path + COMPRESSED, { mode }),
  );
  await unlink(path);
}

/** The log at `path` and its rotated files, newest first. */
export async function retainedLogs(path: string): Promise<string[]> {
  const directory = dirname(path);
  // While a file is being compressed, only the plain one is complete.
  const names = backupsOf(path, await readdir(directory)).map(
    (backup) => backup.names.toSorted()[0],
  );
  return [path, ...names.map((name = '') => join(directory, name))];
}

export function isCompressedLog(path: string): boolean {
  return path.endsWith(COMPRESSED);
}

/** The rotated files of the log at `path` that all users may read. */
export function exposedBackups(path: string): string[] {
  if (process.platform === 'win32') return [];
  try {
    return backupsOf(path, readdirSync(dirname(path)))
      .flatMap(({ names }) => names.map((name) => join(dirname(path), name)))
      .filter((file) => (statSync(file).mode & constants.S_IROTH) !== 0);
  } catch {
    // Opening the log reports a directory that is unusable.
    return [];
  }
}

/** A rotated log file. */
interface Backup {
  readonly atMs: number;
  /** With or without `.gz`. Both files exist if compression was interrupted. */
  readonly names: string[];
}

/** Finds the rotated files of the log at `path` among `names`, newest first. */
function backupsOf(path: string, names: readonly string[]): Backup[] {
  const extension = extname(path);
  const prefix = `${basename(path, extension)}-`;
  const backups = new Map<string, Backup>();
  for (const name of names) {
    const plain = name.endsWith(COMPRESSED) ? name.slice(0, -COMPRESSED.length) : name;
    if (!plain.startsWith(prefix) || !plain.endsWith(extension)) continue;
    const time = plain.slice(prefix.length, plain.length - extension.length);
    const parts = /^(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3})$/.exec(time);
    if (parts === null) continue;
    const atMs = Date.parse(`${parts[1]}:${parts[2]}:${parts[3]}Z`);
    backups.getOrInsert(plain, { atMs, names: [] }).names.push(name);
  }
  return [...backups.values()].sort((a, b) => b.atMs - a.atMs);
}
