/**
 * Reads small files again when they have changed: certificates are renewed, and revocation lists
 * grow, while the server runs. Each handshake looks whether they have; that takes some
 * microseconds, so it is done synchronously.
 */

import { readFileSync, statSync } from 'node:fs';
import { stampOf } from '../../platform/file-stamp.ts';
import { TlsError } from './tls-error.ts';

/** The largest file that is read; a larger one is refused with TLS_FILE. */
export const TLS_FILE_BYTES_MAX = 16 * 1024 * 1024;

/** The value that was built of the files, or the reason why there is none. */
type ReloadOutcome<T> = { readonly value: T } | { readonly error: unknown };

export class ReloadedFiles<T> {
  readonly #paths: readonly string[];
  readonly #build: (contents: readonly Buffer[]) => T;
  #stamp: string | undefined;
  #outcome: ReloadOutcome<T> | undefined;

  /** `build` makes a value of the files' contents, in the order of the paths. It may throw. */
  constructor(paths: readonly string[], build: (contents: readonly Buffer[]) => T) {
    this.#paths = paths;
    this.#build = build;
  }

  /**
   * The value for the files as they are now: the same object until one of them changes. When a file
   * cannot be read (TlsError), or `build` throws, each call throws the same error until then.
   */
  current(): T {
    // The stamp is taken first: a change while the files are read is seen by the next call.
    const stamp = this.#paths.map(stampOf).join();
    if (this.#outcome === undefined || stamp !== this.#stamp) {
      this.#outcome = this.#load();
      this.#stamp = stamp;
    }
    if ('error' in this.#outcome) throw this.#outcome.error;
    return this.#outcome.value;
  }

  #load(): ReloadOutcome<T> {
    try {
      return { value: this.#build(this.#paths.map(contentsOf)) };
    } catch (error) {
      return { error };
    }
  }
}

function contentsOf(path: string): Buffer {
  try {
    if (statSync(path).size > TLS_FILE_BYTES_MAX) {
      throw new TlsError('TLS_FILE', `read ${path}: larger than ${TLS_FILE_BYTES_MAX} bytes`);
    }
    return readFileSync(path);
  } catch (error) {
    throw error instanceof TlsError ? error : fileError(path, error as NodeJS.ErrnoException);
  }
}

/** The error for a file that cannot be read, in Go's words. */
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
