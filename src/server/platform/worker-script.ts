/**
 * The script of a worker thread, which may start long after the process. By then an upgrade may
 * have removed or replaced the install directory, and two versions must not run in one process.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { FileError } from '../../base/ports/file-system.ts';

export class WorkerScript {
  readonly #url: URL;
  /** The SHA-256 of each file when this object was made; undefined if it was unreadable. */
  readonly #digests: ReadonlyMap<string, string | undefined>;

  /**
   * Call this at process start. The script's digest also covers the chunks that it loads, since
   * their names contain content hashes. `dependencies` are further files that must not change.
   */
  constructor(url: URL, dependencies: readonly string[] = []) {
    this.#url = url;
    const paths = [fileURLToPath(url), ...dependencies];
    this.#digests = new Map(paths.map((path) => [path, digestOf(path)]));
  }

  /**
   * Throws the error of {@link findChange}, or if no thread can be created. Files can still change
   * while the thread loads them: call `findChange` again at the thread's first message.
   */
  start(options: WorkerOptions): Worker {
    const change = this.findChange();
    if (change !== undefined) throw change;
    // The options of a host program, such as `--input-type` or a loader, are not meant for this script.
    const execArgv = process.execArgv.filter((option) => option === '--enable-source-maps');
    return new Worker(this.#url, { ...options, execArgv });
  }

  /** Returns an error for the first file that is unreadable or has changed since process start. */
  findChange(): FileError | undefined {
    for (const [path, digest] of this.#digests) {
      if (digest !== undefined && digestOf(path) === digest) continue;
      const message = `${path} is unreadable, or has changed since this process started`;
      return new FileError('FILE_NOT_FOUND', { path, message });
    }
    return undefined;
  }
}

function digestOf(path: string): string | undefined {
  try {
    return createHash('sha256').update(readFileSync(path)).digest('hex');
  } catch {
    return undefined;
  }
}
