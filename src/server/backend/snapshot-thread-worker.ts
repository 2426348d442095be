/** The script of a snapshot thread: reads a backend that the main thread goes on using. */
import { setPriority } from 'node:os';
import { workerData } from 'node:worker_threads';
import { BackendError } from '../../base/ports/backend.ts';
import { BackendSnapshot } from '../snapshot/backend-snapshot.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import { BorrowedStore } from './borrowed-store.ts';
import { PackedBackend } from './rows/packed-backend.ts';
import {
  PART_BYTES,
  PARTS_AHEAD_MAX,
  SNAPSHOT_THREAD_NICENESS,
  type SnapshotThreadData,
  type SnapshotThreadMessage,
} from './snapshot-thread-messages.ts';

type Store = BorrowedStore<SnapshotThreadMessage>;

const { folder } = workerData as SnapshotThreadData;
// Only Linux has a priority for each thread; elsewhere this would set that of the whole process.
if (process.platform === 'linux') setPriority(0, SNAPSHOT_THREAD_NICENESS);
void run();

async function run(): Promise<void> {
  const backend = await PackedBackend.open(folder, 'shared');
  const store = new BorrowedStore<SnapshotThreadMessage>(backend, PARTS_AHEAD_MAX);
  try {
    await give(await BackendSnapshot.open({ backend, yieldTurn: () => Promise.resolve() }), store);
  } catch (error) {
    fail(error, store);
  }
}

async function give(snapshot: BackendSnapshot, store: Store): Promise<void> {
  const { facts, membership, sizeBytes } = snapshot;
  store.send({ kind: 'opened', facts, membership, sizeBytes });
  const newPart = (): Uint8Array =>
    new Uint8Array(store.spareBuffer() ?? new ArrayBuffer(PART_BYTES));
  for await (const bytes of snapshot.chunks(PART_BYTES, newPart)) {
    if (!(await store.sendAhead({ kind: 'part', bytes }, [bytes.buffer]))) return;
  }
  store.send({ kind: 'ended', digest: snapshot.digest() });
}

/** Tells the main thread why the snapshot failed. Any other error is a bug, and ends the thread. */
function fail(error: unknown, store: Store): void {
  if (error instanceof BackendError) {
    store.send({ kind: 'failed', of: 'backend', code: error.code, text: error.message });
  } else if (error instanceof SnapshotError) {
    store.send({ kind: 'failed', of: 'snapshot', code: error.code, text: error.message });
  } else throw error;
}
