/** Exports the backend to a bbolt file. */
import { assert } from '../../../base/assert.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { WriteState } from '../../../member/state-transfer/ports.ts';
import { ThreadStartError } from '../../platform/workers/thread-start.ts';
import { type DatabaseTarget, writeBackend } from '../database-writer.ts';
import { PackedBackend } from '../rows/packed-backend.ts';
import { JobThread, SMALL_JOB_BYTES } from './job-thread.ts';

/**
 * A large export beside requests runs in a job thread, unless that cannot start. At a stop, the main
 * thread has no other work, and its code is compiled already.
 */
export function exportJobs(logger: Logger, { unsafeNoFsync = false } = {}): WriteState {
  return async (backend, { path, isAtStop, stop }) => {
    assert(backend instanceof PackedBackend, 'the backend of a job must be on disk');
    const target = { path, unsafeNoFsync };
    try {
      if (!isAtStop && (await backend.sizeBytes()) > SMALL_JOB_BYTES)
        return await exportInThread(backend, target, stop);
    } catch (error) {
      if (!(error instanceof ThreadStartError)) throw error;
      logger.warn('failed to start a thread for writing the database file; using the main thread', {
        error,
      });
    }
    await writeBackend(backend, target, stop);
  };
}

export async function exportInThread(
  backend: PackedBackend,
  target: DatabaseTarget,
  stop: AbortSignal,
): Promise<void> {
  stop.throwIfAborted();
  const thread = new JobThread(backend);
  const onAbort = (): void => void thread.release();
  stop.addEventListener('abort', onAbort);
  try {
    await thread.call('exportBackend', thread.directory, target);
  } finally {
    stop.removeEventListener('abort', onAbort);
    await thread.release();
  }
}
