/**
 * Reloads small files when they change, since certificates and CRLs are updated while the server
 * runs. Every handshake checks for changes; that takes microseconds, so it is synchronous.
 */

import { readFileSync, statSync } from 'node:fs';
import { stampOf } from '../../platform/file-stamp.ts';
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

  /**
   * The value for the current files, cached until one of them changes. A read error (TlsError) or
   * an error from `build` is cached too, and thrown by each call.
   */
  current(): T {
    // Stat before reading, so that the next call detects a change made during the read.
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
