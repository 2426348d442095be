/** The script of a database thread: writes a backend that the main thread has open to a file. */
import { workerData } from 'node:worker_threads';
import { collectNearLimit } from '../platform/limit-collector.ts';
import { lowerThreadPriority } from '../platform/thread-priority.ts';
import type { DatabaseThreadData, DatabaseThreadMessage } from './database-thread.ts';
import { writeBackend } from './database-writer.ts';
import { ReadOnlyStore } from './read-only-store.ts';
import { PackedBackend } from './rows/packed-backend.ts';

const { directory, niceness, ...target } = workerData as DatabaseThreadData;
lowerThreadPriority(niceness);
collectNearLimit();
void write();

async function write(): Promise<void> {
  const backend = await PackedBackend.open(directory, 'shared');
  const store = new ReadOnlyStore<DatabaseThreadMessage>(backend, 0);
  store.send('started');
  await writeBackend(backend, target);
  store.send('written');
}
