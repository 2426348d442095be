/** The place of a backup, and the seal of its files: each ends with the SHA-256 of what is before. */
import { createHash } from 'node:crypto';
import { concatBytes, EMPTY_BYTES, equalBytes } from '../../../base/bytes.ts';
import { BackupError } from './backup-error.ts';

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Files that are named `series/file`. Calls reject with BACKUP_STORE. */
export interface BackupStore {
  /** The names that start with `prefix`, such as `series/` or a whole name; all names without it. */
  list(prefix?: string): Promise<string[]>;
  /** The names of the top-level directories, without a slash. Does not list their files. */
  directories(): Promise<string[]>;
  /** The file is there as a whole and for good, or not at all. A chunk may change when the next is asked for. */
  write(name: string, content: Chunks): Promise<void>;
  /** Rejects with BACKUP_MISSING if the file does not exist. */
  read(name: string): AsyncIterable<Uint8Array>;
  remove(name: string): Promise<void>;
  close(): void;
}

export const CHECKSUM_BYTES = 32;

export async function* appendChecksum(content: Chunks): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of content) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}

/** Passes a sealed file through, its seal too. At its end, throws BACKUP_DAMAGED if they do not match. */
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

/** Reads a file back. Rejects with BACKUP_DAMAGED unless all its bytes have this SHA-256, given in hex. */
export async function verify(store: BackupStore, name: string, sha256: string): Promise<void> {
  const hash = createHash('sha256');
  for await (const chunk of store.read(name)) hash.update(chunk);
  if (hash.digest('hex') !== sha256) throw mismatch(name);
}

function mismatch(name: string): BackupError {
  return new BackupError('BACKUP_DAMAGED', `${name} does not match its SHA-256`);
}

/** A small file on its way to the store. After a failure, `finish` repeats only the steps that are left. */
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

  /** Resolves when the file has been written and read back. */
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

/** For chunks that keep their bytes. */
export async function gather(content: Chunks): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of content) chunks.push(chunk);
  return concatBytes(chunks);
}

export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}

/** Whether a file is corrupt or missing, as opposed to out of reach. */
export function isLost(error: unknown): error is BackupError {
  return (
    error instanceof BackupError &&
    (error.code === 'BACKUP_DAMAGED' || error.code === 'BACKUP_MISSING')
  );
}
