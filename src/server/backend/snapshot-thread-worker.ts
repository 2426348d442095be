/** The script of a snapshot thread: reads a backend while the main thread keeps using it. */
import { workerData } from 'node:worker_threads';
import { BackendError } from '../../base/ports/backend.ts';
import { useHardwareCrc } from '../platform/hardware-crc.ts';
import { collectNearLimit } from '../platform/limit-collector.ts';
import { lowerThreadPriority } from '../platform/thread-priority.ts';
import { BackendSnapshot } from '../snapshot/backend-snapshot.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import { ReadOnlyStore } from './read-only-store.ts';
import { PackedBackend } from './rows/packed-backend.ts';
import {
  PART_BYTES,
  PARTS_AHEAD_MAX,
  SNAPSHOT_THREAD_NICENESS,
  type SnapshotThreadData,
  type SnapshotThreadMessage,
} from './snapshot-thread-messages.ts';

type Store = ReadOnlyStore<SnapshotThreadMessage>;

const { directory, format } = workerData as SnapshotThreadData;
lowerThreadPriority(SNAPSHOT_THREAD_NICENESS);
useHardwareCrc();
collectNearLimit();
void run();

async function run(): Promise<void> {
  const backend = await PackedBackend.open(directory, 'shared');
  const store = new ReadOnlyStore<SnapshotThreadMessage>(backend, PARTS_AHEAD_MAX);
  store.send({ kind: 'started' });
  try {
    const ports = { backend, yieldTurn: () => Promise.resolve() };
    await sendSnapshot(await BackendSnapshot.open(ports, format), store);
  } catch (error) {
    reportFailure(error, store);
  }
}

async function sendSnapshot(snapshot: BackendSnapshot, store: Store): Promise<void> {
  const { facts, membership, sizeBytes } = snapshot;
  store.send({ kind: 'opened', facts, membership, sizeBytes });
  const newPart = (): Uint8Array =>
    new Uint8Array(store.spareBuffer() ?? new ArrayBuffer(PART_BYTES));
  for await (const bytes of snapshot.chunks(PART_BYTES, newPart)) {
    if (!(await store.sendAhead({ kind: 'part', bytes }, [bytes.buffer]))) return;
  }
  store.send({ kind: 'ended', digest: snapshot.digest() });
}

/**
 * Sends the main thread an error whose code it needs. Any other error is rethrown and terminates
 * this thread. That includes BACKEND_IO, which fails only the snapshot unless data is lost
 * (`restoreCorruption`).
 */
function reportFailure(error: unknown, store: Store): void {
  if (error instanceof BackendError && error.code !== 'BACKEND_IO') {
    store.send({ kind: 'failed', of: 'backend', code: error.code, text: error.message });
  } else if (error instanceof SnapshotError) {
    store.send({ kind: 'failed', of: 'snapshot', code: error.code, text: error.message });
  } else throw error;
}
