/** Makes snapshots while the member keeps serving. */
import { setImmediate } from 'node:timers/promises';
import { assert, defined } from '../../../base/assert.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { SnapshotFormat } from '../../../base/ports/peer-transport.ts';
import { BackendSnapshot } from '../../../member/state-transfer/backend-snapshot.ts';
import {
  SNAPSHOT_CHUNK_BYTES,
  type StateSnapshot,
  type TakeSnapshot,
} from '../../../member/state-transfer/state-snapshot.ts';
import { ThreadStartError } from '../../platform/workers/thread-start.ts';
import { PackedBackend } from '../rows/packed-backend.ts';
import { PART_BYTES } from './job-messages.ts';
import { JobThread, SMALL_JOB_BYTES } from './job-thread.ts';

/** Takes a large snapshot in a job thread, unless that cannot start. */
export function snapshotJobs(logger: Logger): TakeSnapshot {
  return async (backend, format) => {
    assert(backend instanceof PackedBackend, 'the backend of a job must be on disk');
    try {
      if ((await backend.sizeBytes()) > SMALL_JOB_BYTES)
        return await snapshotInThread(backend, format);
    } catch (error) {
      if (!(error instanceof ThreadStartError)) throw error;
      logger.warn('failed to start a thread for the snapshot; using the main thread', { error });
    }
    return BackendSnapshot.open({ backend, yieldTurn: () => setImmediate() }, format);
  };
}

/** The snapshot fails if the backend is closed meanwhile. */
export async function snapshotInThread(
  backend: PackedBackend,
  format: SnapshotFormat = 'bbolt',
): Promise<StateSnapshot> {
  const thread = new JobThread(backend);
  const chunkBytes = format === 'rows' ? PART_BYTES : SNAPSHOT_CHUNK_BYTES;
  let digest: Uint8Array | undefined;
  try {
    return {
      ...(await thread.call('openSnapshot', thread.directory, format)),
      async *chunks() {
        for await (const part of thread.parts())
          for (let at = 0; at < part.length; at += chunkBytes)
            yield part.subarray(at, at + chunkBytes);
        digest = await thread.call('snapshotDigest');
      },
      digest: () => defined(digest, 'the file must be read to its end before its digest is used'),
      close: () => thread.release(),
    };
  } catch (error) {
    await thread.release();
    throw error;
  }
}
