/**
 * Reloads small files when they change, since certificates and CRLs are updated while the server
 * runs. Every handshake checks for changes, in the thread pool.
 */

import { readFile, stat } from 'node:fs/promises';
import { defined } from '../../../base/assert.ts';
import { boundedRefresh } from '../../platform/files/file-refresh.ts';
import { stampInThread, stampOf } from '../../platform/files/file-stamp.ts';
import { TlsError } from './tls-error.ts';

/** A larger file is rejected with TLS_FILE. */
export const TLS_FILE_BYTES_MAX = 16 * 1024 * 1024;

/** The value built from the files, or the error from loading them. */
type ReloadOutcome<T> = { readonly value: T } | { readonly error: unknown };

export class ReloadedFiles<T> {
  readonly #paths: readonly string[];
  readonly #build: (contents: readonly Buffer[]) => T;
  #stamp: string | undefined;
  #outcome: ReloadOutcome<T> | undefined;

  /** `build` gets the files' contents in the order of `paths`. It may throw. */
  constructor(paths: readonly string[], build: (contents: readonly Buffer[]) => T) {
    this.#paths = paths;
    this.#build = build;
  }

  /** Like {@link load}, but keeps the previous value for as long as the disk does not respond. */
  readonly refresh: () => Promise<void> = boundedRefresh((onProgress) => this.load(onProgress));

  /** Reads the files if they have changed. Must complete once before any other call. Never rejects. */
  async load(onProgress?: () => void): Promise<void> {
    // Stat before reading, so that the next call detects a change made during the read.
    const stamp = await stampOf(this.#paths);
    if (stamp === this.#stamp) return;
    this.#outcome = await this.#read(onProgress);
    this.#stamp = stamp;
  }

  /** Whether the files are known to be as last read. Expensive, but does not need the pool. */
  async areUnchanged(): Promise<boolean> {
    return (await stampInThread(this.#paths)) === this.#stamp;
  }

  /** The value for the files as last read. Throws their read error (TlsError), or that of `build`. */
  current(): T {
    const outcome = defined(this.#outcome, 'the files must be loaded before they are used');
    if ('error' in outcome) throw outcome.error;
    return outcome.value;
  }

  async #read(onProgress?: () => void): Promise<ReloadOutcome<T>> {
    try {
      const contents: Buffer[] = [];
      for (const path of this.#paths) {
        onProgress?.();
        contents.push(await contentsOf(path));
      }
      return { value: this.#build(contents) };
    } catch (error) {
      return { error };
    }
  }
}

async function contentsOf(path: string): Promise<Buffer> {
  try {
    if ((await stat(path)).size > TLS_FILE_BYTES_MAX) {
      throw new TlsError('TLS_FILE', `read ${path}: larger than ${TLS_FILE_BYTES_MAX} bytes`);
    }
    return await readFile(path);
  } catch (error) {
    throw error instanceof TlsError ? error : fileError(path, error as NodeJS.ErrnoException);
  }
}

/** Converts a file read error to a TlsError with Go's message. */
function fileError(path: string, error: NodeJS.ErrnoException): TlsError {
  switch (error.code) {
    case 'ENOENT':
      return new TlsError('TLS_FILE_MISSING', `open ${path}: no such file or directory`, error);
    case 'EACCES':
      return new TlsError('TLS_FILE', `open ${path}: permission denied`, error);
    case 'EISDIR':
      return new TlsError('TLS_FILE', `read ${path}: is a directory`, error);
    default:
      return new TlsError('TLS_FILE', `open ${path}: ${error.message}`, error);
  }
}
