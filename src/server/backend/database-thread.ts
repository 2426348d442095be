/** Writes the backend to a bbolt file in a worker thread, while the member keeps serving. */
import { rm } from 'node:fs/promises';
import { assert } from '../../base/assert.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { WriteState } from '../snapshot/ports.ts';
import { BackendReaderThread, backendScript, ThreadStartError } from './backend-reader-thread.ts';
import { type DatabaseTarget, writeBackend } from './database-writer.ts';
import { PackedBackend } from './rows/packed-backend.ts';
import { SNAPSHOT_THREAD_LIMITS, SNAPSHOT_THREAD_NICENESS } from './snapshot-thread-messages.ts';

const SCRIPT = backendScript(new URL('./database-thread-worker.js', import.meta.url));

/** The thread's `workerData`. */
export interface DatabaseThreadData extends DatabaseTarget {
  /** The directory of the backend, which the main thread has open. */
  readonly directory: string;
  /** Added to the niceness of the thread. */
  readonly niceness: number;
}

/** Sent by the thread, in this order. */
export type DatabaseThreadMessage = 'started' | 'written';

/**
 * Implements {@link WriteState} for an on-disk backend. If the worker thread cannot start, the main
 * thread writes the file.
 */
export function writeStateInThread(logger: Logger, { unsafeNoFsync = false } = {}): WriteState {
  return async (backend, { path, isUrgent, stop }) => {
    assert(backend instanceof PackedBackend, 'the backend of a worker thread must be on disk');
    const niceness = isUrgent ? 0 : SNAPSHOT_THREAD_NICENESS;
    try {
      await runThread(backend, { path, niceness, unsafeNoFsync }, stop);
    } catch (error) {
      if (!(error instanceof ThreadStartError) || stop.aborted) throw error;
      logger.warn('failed to start a thread for writing the database file; using the main thread', {
        error,
      });
      await rm(path, { force: true });
      await writeBackend(backend, { path, unsafeNoFsync }, stop);
    }
  };
}

async function runThread(
  backend: PackedBackend,
  data: Omit<DatabaseThreadData, 'directory'>,
  stop: AbortSignal,
): Promise<void> {
  const options = { script: SCRIPT, name: 'database', data, limits: SNAPSHOT_THREAD_LIMITS };
  const thread = new BackendReaderThread<DatabaseThreadMessage>(backend, options);
  const onAbort = (): void => void thread.release();
  stop.addEventListener('abort', onAbort);
  try {
    while ((await thread.receive()) !== 'written');
  } finally {
    stop.removeEventListener('abort', onAbort);
    await thread.release();
  }
}
