/** The script of a database thread: writes a backend that the main thread has open to a file. */
import { setPriority } from 'node:os';
import { workerData } from 'node:worker_threads';
import { NodeFileSystem } from '../platform/node-file-system.ts';
import { backendSource } from '../snapshot/backend-source.ts';
import { writeDatabase } from '../snapshot/write-database.ts';
import { BorrowedStore } from './borrowed-store.ts';
import type { DatabaseThreadData } from './database-thread.ts';
import { PackedBackend } from './rows/packed-backend.ts';

const { folder, path, niceness, unsafeNoFsync } = workerData as DatabaseThreadData;
// Only Linux has a priority for each thread; elsewhere this would set that of the whole process.
if (process.platform === 'linux') setPriority(0, niceness);
void write();

async function write(): Promise<void> {
  const backend = await PackedBackend.open(folder, 'shared');
  const store = new BorrowedStore<'written'>(backend, 0);
  const view = backend.view();
  const file = new NodeFileSystem({ unsafeNoFsync }).open(path, 'create');
  try {
    await writeDatabase(backendSource(backend, view), new Map(), file);
    store.send('written');
  } finally {
    file.close();
  }
}
