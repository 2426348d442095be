/** The place of a backup, and the seal of its files: each ends with the SHA-256 of what is before. */
import { createHash } from 'node:crypto';
import { concatBytes, EMPTY_BYTES, equalBytes } from '../../../base/bytes.ts';
import { CareError } from '../chore.ts';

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

export const SEAL_BYTES = 32;

export async function* sealed(content: Chunks): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of content) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}

/** Hands all of a file to `take`, its seal too. Rejects with BACKUP_DAMAGED when they do not match. */
export async function readSealed(
  store: BackupStore,
  name: string,
  take?: (chunk: Uint8Array) => void,
): Promise<void> {
  const hash = createHash('sha256');
  let tail = EMPTY_BYTES;
  for await (const chunk of store.read(name)) {
    take?.(chunk);
    const bytes = concatBytes([tail, chunk]);
    hash.update(bytes.subarray(0, -SEAL_BYTES));
    tail = bytes.slice(-SEAL_BYTES);
  }
  if (!equalBytes(tail, hash.digest()))
    throw new CareError('BACKUP_DAMAGED', `${name} does not match its SHA-256`);
}

/** Writes a file and reads it back; one that has come back otherwise is removed. */
export async function writeVerified(
  store: BackupStore,
  name: string,
  content: Chunks,
): Promise<void> {
  await store.write(name, sealed(content));
  await readSealed(store, name).catch(async (error: unknown) => {
    if (isDamage(error)) await store.remove(name);
    throw error;
  });
}

export function isDamage(error: unknown): boolean {
  return error instanceof CareError && error.code === 'BACKUP_DAMAGED';
}
