/** A backup in a directory, typically a network mount that all members share. */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { checkSpaceAsync } from '../../../server/platform/files/disk-space.ts';
import { NodeFileSystem } from '../../../server/platform/files/node-file-system.ts';
import { BackupError } from '../backup-error.ts';
import { isSeriesName } from '../catalog.ts';
import type { BackupStore, Chunks } from '../store.ts';

/** Names of the temporary files that `write` creates in the top-level directory. */
const UNFINISHED = /^unfinished-[\da-f-]{36}$/;
/** A temporary file that stays unchanged for this long was left by a crash, and is deleted. */
const ABANDONED_MS = 86_400_000;
/**
 * A crash loop never runs for that long, so a new series or snapshot deletes all temporary files but
 * this many of the newest. Those of uploads in progress are the newest; if not, they are repeated.
 */
const UNFINISHED_KEPT = 2;
/** Bytes written between two checks of the free space. */
const SPACE_CHECK_BYTES = 1024 * 1024;

/** A temporary file, and since when this process has seen its size and mtime unchanged. */
type Unfinished = Readonly<{ path: string; size: number; mtimeMs: number; sinceMs: number }>;

/**
 * Keeps each series in a subdirectory that only the owner can read. A missing directory lists as
 * empty, and the first write creates it. File system errors pass through; `openStore` wraps them.
 */
export class DirectoryStore implements BackupStore {
  readonly #directory: string;
  readonly #monotonicMs: () => number;
  #unfinished: readonly Unfinished[] = [];

  constructor(directory: string, monotonicMs = () => performance.now()) {
    this.#directory = directory;
    this.#monotonicMs = monotonicMs;
  }

  async list(prefix = ''): Promise<string[]> {
    const slash = prefix.indexOf('/');
    const candidates = slash < 0 ? await this.directories() : [prefix.slice(0, slash)];
    const series = candidates.filter(
      (one) => isSeriesName(one) && (slash >= 0 || one.startsWith(prefix)),
    );
    const names: string[] = [];
    // Sequential on purpose: on a hung mount, each call blocks a thread of libuv's pool, which the
    // backend needs too.
    for (const one of series) {
      for (const name of await namesIn(join(this.#directory, one))) names.push(`${one}/${name}`);
    }
    return names.filter((name) => name.startsWith(prefix));
  }

  /** Other entries than series, such as `lost+found`, are never opened. */
  async directories(): Promise<string[]> {
    return (await namesIn(this.#directory)).filter(isSeriesName);
  }

  /**
   * Writes a temporary file, fsyncs and renames it, then fsyncs the series directory and its
   * parent, in case the series directory is new.
   */
  async write(name: string, content: Chunks): Promise<void> {
    const path = join(this.#directory, name);
    const unfinished = join(this.#directory, `unfinished-${randomUUID()}`);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    // At a shutdown, all members write their last segments at once.
    await this.#removeAbandoned(/\.(?:log|mark)$/.test(name) ? Infinity : UNFINISHED_KEPT);
    try {
      await writeFile(unfinished, whileSpaceLasts(this.#directory, content), { mode: 0o600 });
      await sync(unfinished);
      await rename(unfinished, path);
    } finally {
      await rm(unfinished, { force: true });
    }
    const { background } = new NodeFileSystem();
    await background.syncDirectory(dirname(path));
    await background.syncDirectory(this.#directory);
  }

  async *read(name: string): AsyncIterable<Uint8Array> {
    const path = join(this.#directory, name);
    const stream = createReadStream(path);
    const closed = new Promise<void>((resolve) => stream.once('close', resolve));
    try {
      yield* stream;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      throw new BackupError('BACKUP_MISSING', `${path} does not exist`, error);
    } finally {
      await closed;
    }
  }

  async remove(name: string): Promise<void> {
    const path = join(this.#directory, name);
    await rm(path, { force: true });
    // Removes the series directory if that was its last file, and fails harmlessly otherwise.
    await rmdir(dirname(path)).catch(() => undefined);
  }

  async close(): Promise<void> {
    // Nothing stays open between calls.
  }

  /**
   * Deletes the temporary files that this process has seen unchanged for `ABANDONED_MS`, and all but
   * the `kept` newest. Any other may belong to an upload by another member. An mtime is never
   * compared with the wall clock, which may step or differ from the file server's.
   */
  async #removeAbandoned(kept: number): Promise<void> {
    const nowMs = this.#monotonicMs();
    const files: Unfinished[] = [];
    for (const name of (await namesIn(this.#directory)).filter((one) => UNFINISHED.test(one))) {
      const path = join(this.#directory, name);
      const found = await stat(path).catch(() => undefined);
      if (found === undefined) continue;
      const { size, mtimeMs } = found;
      const seen = this.#unfinished.find((one) => one.path === path);
      const isSame = seen?.size === size && seen.mtimeMs === mtimeMs;
      files.push(isSame ? seen : { path, size, mtimeMs, sinceMs: nowMs });
    }
    this.#unfinished = files.sort((a, b) => b.mtimeMs - a.mtimeMs);
    const abandoned = files.filter(
      ({ sinceMs }, at) => at >= kept || nowMs - sinceMs > ABANDONED_MS,
    );
    // A leftover that cannot be removed must not fail the backup.
    for (const { path } of abandoned) await rm(path, { force: true }).catch(() => undefined);
  }
}

/** Passes `content` through, but fails before the disk is full: the WAL may be on the same disk. */
async function* whileSpaceLasts(path: string, content: Chunks): AsyncIterable<Uint8Array> {
  let checkedBytes = 0;
  for await (const chunk of content) {
    if (chunk.length > checkedBytes) {
      checkedBytes = Math.max(chunk.length, SPACE_CHECK_BYTES);
      await checkSpaceAsync(path, checkedBytes);
    }
    checkedBytes -= chunk.length;
    yield chunk;
  }
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
}

async function sync(path: string): Promise<void> {
  const file = await open(path, 'r+');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
