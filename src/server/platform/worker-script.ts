/**
 * The script of a worker thread, which may start long after the process. By then an upgrade may have
 * removed or replaced the install directory, and code of another version must not join this one.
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
   * To be called while the process starts. The script stands for the chunks that it loads, as the
   * build names those by their content. `dependencies` are further files that must not change.
   */
  constructor(url: URL, dependencies: readonly string[] = []) {
    this.#url = url;
    const paths = [fileURLToPath(url), ...dependencies];
    this.#digests = new Map(paths.map((path) => [path, digestOf(path)]));
  }

  /**
   * Throws as {@link findChange} reports, or if the system has no thread to give. Files can still
   * change while the thread loads them: call `findChange` again at the thread's first message.
   */
  start(options: WorkerOptions): Worker {
    const change = this.findChange();
    if (change !== undefined) throw change;
    // The options of a host program, such as `--input-type` or a loader, are not meant for this script.
    const execArgv = process.execArgv.filter((option) => option === '--enable-source-maps');
    return new Worker(this.#url, { ...options, execArgv });
  }

  /** An error that names a file which is no longer that of the running version, if there is one. */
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
