/** Writes a backend to a database file. The calling thread never waits for the disk. */

import type { Backend } from '../../base/ports/backend.ts';
import type { BackgroundFiles } from '../../base/ports/file-system.ts';
import { backendSource } from '../../member/state-transfer/backend-source.ts';
import { writeDatabaseAsync } from '../../member/state-transfer/write-database.ts';
import { checkSpaceAsync } from '../platform/files/disk-space.ts';
import { NodeFileSystem } from '../platform/files/node-file-system.ts';

export interface DatabaseTarget {
  /** Path of the file to create. */
  readonly path: string;
  readonly unsafeNoFsync: boolean;
}

export interface DatabaseDisk {
  readonly files: BackgroundFiles;
  readonly checkSpace: typeof checkSpaceAsync;
}

/** Rejects before the disk is full, and when `stop` aborts. The caller then removes the file. */
export async function writeBackend(
  backend: Backend,
  { path, unsafeNoFsync }: DatabaseTarget,
  stop?: AbortSignal,
  disk: DatabaseDisk = {
    files: new NodeFileSystem({ unsafeNoFsync }).background,
    checkSpace: checkSpaceAsync,
  },
): Promise<void> {
  const file = await disk.files.open(path, 'create');
  /** One write runs while the next pages are encoded. */
  let writing = Promise.resolve();
  const write = async (parts: readonly Uint8Array[], position: number): Promise<void> => {
    await writing;
    stop?.throwIfAborted();
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    writing = disk.checkSpace(path, bytes).then(() => file.write(parts, position));
    // The next write or sync reports a failure.
    writing.catch(() => undefined);
  };
  const target = { write, dataSync: () => writing.then(() => file.dataSync()) };
  try {
    const view = backend.view();
    try {
      await writeDatabaseAsync(backendSource(backend, { view }), new Map(), target);
    } finally {
      await view.close();
    }
  } finally {
    await Promise.allSettled([writing]);
    await file.close();
  }
}
