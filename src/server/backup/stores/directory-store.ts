/** A backup in a folder, which may be a network's. */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { checkSpaceAsync } from '../../platform/disk-space.ts';
import { BackupError } from '../archive/backup-error.ts';
import type { BackupStore, Chunks } from '../archive/store.ts';

const SERIES = /^[\da-f]+-\d+-[\dT.]+Z(-[\da-f]+)?$/;
/** Files that are being written; one that has not changed for a day was left by a crash. */
const UNFINISHED = /^unfinished-[\da-f-]{36}$/;
const ABANDONED_MS = 86_400_000;
/** Bytes written between two checks of the free space. */
const SPACE_CHECK_BYTES = 1024 * 1024;

export class DirectoryStore implements BackupStore {
  readonly #directory: string;
  readonly #monotonicMs: () => number;
  /** The size and mtime of each unfinished file, and since when this process has seen them unchanged. */
  #unfinished = new Map<string, { readonly state: string; readonly sinceMs: number }>();

  constructor(directory: string, monotonicMs = () => performance.now()) {
    this.#directory = directory;
    this.#monotonicMs = monotonicMs;
  }

  async list(prefix = ''): Promise<string[]> {
    const slash = prefix.indexOf('/');
    const candidates = slash < 0 ? await this.directories() : [prefix.slice(0, slash)];
    const series = candidates.filter(
      (one) => SERIES.test(one) && (slash >= 0 || one.startsWith(prefix)),
    );
    const names: string[] = [];
    // One call at a time: a mount that hangs keeps a thread of the pool for each, and the backend needs some.
    for (const one of series) {
      for (const name of await namesIn(join(this.#directory, one))) names.push(`${one}/${name}`);
    }
    return names.filter((name) => name.startsWith(prefix));
  }

  async directories(): Promise<string[]> {
    return (await namesIn(this.#directory)).filter((name) => SERIES.test(name));
  }

  async write(name: string, content: Chunks): Promise<void> {
    const path = join(this.#directory, name);
    const unfinished = join(this.#directory, `unfinished-${randomUUID()}`);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await this.#removeAbandoned();
    try {
      await writeFile(unfinished, whileSpaceLasts(this.#directory, content), { mode: 0o600 });
      await sync(unfinished);
      await rename(unfinished, path);
    } finally {
      await rm(unfinished, { force: true });
    }
    await sync(dirname(path));
    await sync(this.#directory);
  }

  async *read(name: string): AsyncIterable<Uint8Array> {
    const path = join(this.#directory, name);
    try {
      yield* createReadStream(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      throw new BackupError('BACKUP_MISSING', `${path} does not exist`, error);
    }
  }

  async remove(name: string): Promise<void> {
    const path = join(this.#directory, name);
    await rm(path, { force: true });
    // Succeeds with the last file of a series.
    await rmdir(dirname(path)).catch(() => undefined);
  }

  close(): void {
    // Nothing stays open between calls.
  }

  /** An mtime is never compared with the wall clock, which may step or differ from the file server's. */
  async #removeAbandoned(): Promise<void> {
    const previous = this.#unfinished;
    const current: typeof previous = new Map();
    for (const name of (await namesIn(this.#directory)).filter((one) => UNFINISHED.test(one))) {
      const path = join(this.#directory, name);
      const found = await stat(path).catch(() => undefined);
      if (found === undefined) continue;
      const [state, seen, nowMs] = [
        `${found.size} ${found.mtimeMs}`,
        previous.get(name),
        this.#monotonicMs(),
      ];
      const sinceMs = seen?.state === state ? seen.sinceMs : nowMs;
      current.set(name, { state, sinceMs });
      // A leftover that cannot be removed must not fail the backup.
      if (nowMs - sinceMs > ABANDONED_MS) await rm(path, { force: true }).catch(() => undefined);
    }
    this.#unfinished = current;
  }
}

/** Fails before the disk is full, since the member's data may be on the same one. */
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
  const file = await open(path);
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
