/** Reads the files of an etcd that may be running, without a lock and without changing them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../base/assert.ts';
import type { FileHandle, OpenMode } from '../../base/ports/file-system.ts';
import { retry } from '../../base/retry.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';

const ATTEMPTS = 5;
/** Longer than etcd's batch interval. */
const RETRY_MS = 150;

export class ReadOnlyFiles extends NodeFileSystem {
  override open(path: string, mode: OpenMode): FileHandle {
    assert(mode === 'read', 'a dry run must open files read-only');
    const file = super.open(path, mode);
    return path.endsWith('db') ? withRepeatableReads(file) : file;
  }

  /** A no-op: startup would rename a corrupt .snap file, but a dry run must not write. */
  override rename(): void {}
  override remove(): void {}
}

/** Caches reads: etcd reuses the root page within two commits, long before the WAL is read. */
function withRepeatableReads(file: FileHandle): FileHandle {
  const read = file.read.bind(file);
  const earlier = new Map<string, Uint8Array>();
  file.read = (target, position) => {
    const key = `${position}+${target.length}`;
    const bytes = earlier.get(key) ?? new Uint8Array(target.subarray(0, read(target, position)));
    earlier.set(key, bytes);
    target.set(bytes);
    return bytes.length;
  };
  return file;
}

/** A read that races with etcd's writes sees corrupt data. Only a failure that persists is real. */
export function readConsistently<T>(read: () => T): Promise<T> {
  return retry(async () => read(), {
    delayMs: (_, failures) => (failures < ATTEMPTS ? RETRY_MS : undefined),
    pause: sleep,
  });
}

/**
 * A page that etcd has reused is valid, so a read can also skip rows without any error. One that
 * raced with a commit counts only if the next read agrees, or if the rows themselves keep changing.
 */
export async function readUntilStable<T>(read: () => { value: T; hasRaced: boolean }): Promise<T> {
  let result = await readConsistently(read);
  for (let attempt = 1; result.hasRaced && attempt < ATTEMPTS; attempt++) {
    const previous = result.value;
    result = await readConsistently(read);
    if (isDeepStrictEqual(result.value, previous)) break;
  }
  return result.value;
}
