/** Writes a backend to a database file, in the calling thread. */

import type { Backend } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { checkSpace } from '../platform/disk-space.ts';
import { NodeFileSystem } from '../platform/node-file-system.ts';
import { backendSource } from '../snapshot/backend-source.ts';
import { writeDatabase } from '../snapshot/write-database.ts';

export interface DatabaseTarget {
  /** Path of the file to create. */
  readonly path: string;
  readonly unsafeNoFsync: boolean;
}

export interface DatabaseDisk {
  readonly files: FileSystem;
  readonly checkSpace: typeof checkSpace;
}

/** Rejects before the disk is full, and when `stop` aborts. The caller then removes the file. */
export async function writeBackend(
  backend: Backend,
  { path, unsafeNoFsync }: DatabaseTarget,
  stop?: AbortSignal,
  disk: DatabaseDisk = { files: new NodeFileSystem({ unsafeNoFsync }), checkSpace },
): Promise<void> {
  const file = disk.files.open(path, 'create');
  const write = (bytes: Uint8Array, position: number): void => {
    stop?.throwIfAborted();
    disk.checkSpace(path, bytes.length);
    file.write(bytes, position);
  };
  try {
    const view = backend.view();
    const target = { write, dataSyncAsync: () => file.dataSyncAsync() };
    try {
      await writeDatabase(backendSource(backend, { view }), new Map(), target);
    } finally {
      await view.close();
    }
  } finally {
    file.close();
  }
}
