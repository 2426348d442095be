/**
 * The interface to a backup location, and checksum helpers. Snapshots and log segments end with the
 * SHA-256 of their preceding bytes, as etcd's snapshot files do.
 */
import { createHash } from 'node:crypto';
import { concatBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import { BackupError } from './backup-error.ts';

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/**
 * A directory or bucket of files named `series/file`. It needs no locks and no conditional writes.
 * Calls reject with BACKUP_STORE.
 */
export interface BackupStore {
  /** The names that start with `prefix`, such as `series/` or a whole name; all names without it. */
  list(prefix?: string): Promise<string[]>;
  /** The names of the top-level directories, without a slash. Does not list their files. */
  directories(): Promise<string[]>;
  /**
   * Atomic and durable: a partial file is never visible. Replaces an existing file. A rejected
   * write may still have taken effect. `content` may reuse a chunk's buffer once the next is
   * requested.
   */
  write(name: string, content: Chunks): Promise<void>;
  /** Throws BACKUP_MISSING if the file does not exist. The caller may keep the chunks. */
  read(name: string): AsyncIterable<Uint8Array>;
  /** Succeeds if the file does not exist. */
  remove(name: string): Promise<void>;
  /** Never rejects. A store from `openStore` also waits for its calls in flight. */
  close(): Promise<void>;
}

export const CHECKSUM_BYTES = 32;

/**
 * Passes a file through, including its trailing checksum, and throws BACKUP_DAMAGED at the end if
 * that does not match. The chunks must not be trusted until the iteration has completed.
 */
export async function* verifyChecksum(content: Chunks, name: string): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  let tail = EMPTY_BYTES;
  for await (const chunk of content) {
    yield chunk;
    const bytes = concatBytes([tail, chunk]);
    hash.update(bytes.subarray(0, -CHECKSUM_BYTES));
    tail = bytes.slice(-CHECKSUM_BYTES);
  }
  if (!equalBytes(tail, hash.digest())) throw mismatch(name);
}

/** Reads a file back. Rejects with BACKUP_DAMAGED unless the whole file has this SHA-256 (hex). */
export async function verify(store: BackupStore, name: string, sha256: string): Promise<void> {
  const hash = createHash('sha256');
  for await (const chunk of store.read(name)) hash.update(chunk);
  if (hash.digest('hex') !== sha256) throw mismatch(name);
}

function mismatch(name: string): BackupError {
  return new BackupError('BACKUP_DAMAGED', `${name} is corrupt: SHA-256 checksum mismatch`);
}

/** A retryable upload of a file that fits in memory, verified by reading it back. */
export class Upload {
  readonly #store: BackupStore;
  readonly #name: string;
  readonly #bytes: Uint8Array;
  #isWritten = false;

  constructor(store: BackupStore, name: string, bytes: Uint8Array) {
    this.#store = store;
    this.#name = name;
    this.#bytes = bytes;
  }

  /**
   * Resolves when the file has been written and read back unchanged. May be called again after a
   * failure; the file is rewritten only if the write failed or it turned out corrupt or missing.
   */
  async finish(): Promise<void> {
    if (!this.#isWritten) await this.#store.write(this.#name, [this.#bytes]);
    this.#isWritten = true;
    try {
      if (!equalBytes(await readWhole(this.#store, this.#name), this.#bytes))
        throw mismatch(this.#name);
    } catch (error) {
      this.#isWritten = !isLost(error);
      throw error;
    }
  }
}

export function readWhole(store: BackupStore, name: string): Promise<Uint8Array> {
  return gather(store.read(name));
}

/**
 * Concatenates all chunks. They are copied only at the end, so their buffers must not be reused.
 */
export async function gather(content: Chunks): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of content) chunks.push(chunk);
  return concatBytes(chunks);
}

/**
 * Whether `error` shows that a file is corrupt or missing. Callers then fall back to other files;
 * on any other error, such as a store outage, they must conclude nothing about the file.
 */
export function isLost(error: unknown): error is BackupError {
  return (
    error instanceof BackupError &&
    (error.code === 'BACKUP_DAMAGED' || error.code === 'BACKUP_MISSING')
  );
}
