/**
 * The script of a worker thread, which may start long after the process. By then an upgrade may
 * have removed or replaced the install directory, and two versions must not run in one process.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { FileError } from '../../../base/ports/file-system.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';

export class WorkerScript {
  readonly #url: URL;
  /** The SHA-256 of each file when this object was made; undefined if it was unreadable. */
  readonly #digests: ReadonlyMap<string, string | undefined>;
  /** One at a time, so that a hung disk occupies only one thread of the pool. */
  readonly #reads = new SerialQueue();

  /**
   * Call this at process start. The script's digest also covers the chunks that it loads, since
   * their names contain content hashes. `dependencies` are further files that must not change.
   */
  constructor(url: URL, dependencies: readonly string[] = []) {
    this.#url = url;
    const paths = [fileURLToPath(url), ...dependencies];
    this.#digests = new Map(paths.map((path) => [path, digestOf(path)]));
  }

  /** For `thread-start.ts`, which checks the files. Throws if no thread can be created. */
  newWorker(options: WorkerOptions): Worker {
    return new Worker(this.#url, options);
  }

  /** Resolves to an error for the first file that is unreadable or has changed since process start. */
  async findChange(): Promise<FileError | undefined> {
    for (const [path, digest] of this.#digests) {
      const found = await this.#reads.run(() => readFile(path)).then(sha256, () => undefined);
      if (digest === undefined || found !== digest) return changeError(path);
    }
    return undefined;
  }

  /** {@link findChange} for a member that does not serve yet. */
  findChangeSync(): FileError | undefined {
    for (const [path, digest] of this.#digests)
      if (digest === undefined || digestOf(path) !== digest) return changeError(path);
    return undefined;
  }
}

function changeError(path: string): FileError {
  const message = `${path} is unreadable, or has changed since this process started`;
  return new FileError('FILE_NOT_FOUND', { path, message });
}

function digestOf(path: string): string | undefined {
  try {
    return sha256(readFileSync(path));
  } catch {
    return undefined;
  }
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
