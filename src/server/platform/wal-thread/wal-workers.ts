/**
 * Starts and stops the worker threads behind `WalThread`. Loading one takes longer than the rest of
 * a member's start, so a process that starts many members can keep idle workers for them.
 */

import type { Worker } from 'node:worker_threads';
import { stopThread } from '../native-calls.ts';
import { scriptUrl } from '../workers/script-url.ts';
import { startRequiredThread } from '../workers/thread-start.ts';
import { WorkerScript } from '../workers/worker-script.ts';
import { CommandQueue } from './command-queue.ts';

const SCRIPT = new WorkerScript(scriptUrl('wal-thread-worker', import.meta.url));
/** Captured when the module loads, since the host of a library may install fake timers later. */
const timers = { setTimeout, clearTimeout };
/** Enough for a cluster of three. Each takes about 10 MB. */
const IDLE_WORKERS_MAX = 3;
const IDLE_MS = 30_000;

export interface WalWorker {
  readonly thread: Worker;
  readonly queue: CommandQueue;
}

/** The idle workers, oldest first, with the timers that stop them. */
const idle = new Map<WalWorker, NodeJS.Timeout>();
let keepsIdle = false;

/** From now on, a worker is kept ready for the next start. It does not keep the process alive. */
export function keepIdleWalWorkers(): void {
  keepsIdle = true;
}

/** A worker without an open WAL, which may still be loading. Throws if none can be started. */
export function takeWalWorker(): WalWorker {
  const [worker = startWorker()] = idle.keys();
  forget(worker);
  worker.thread.ref();
  if (keepsIdle && idle.size === 0) {
    try {
      void releaseWalWorker(startWorker());
    } catch {
      // The next start tries again, and reports the error.
    }
  }
  return worker;
}

/** Takes back a worker that has no open WAL. The caller must have removed its listeners. */
export async function releaseWalWorker(worker: WalWorker): Promise<void> {
  if (!keepsIdle || idle.size >= IDLE_WORKERS_MAX) return stop(worker);
  worker.thread.unref();
  idle.set(worker, timers.setTimeout(() => void stop(worker), IDLE_MS).unref());
}

function startWorker(): WalWorker {
  const queue = new CommandQueue();
  const thread = startRequiredThread(SCRIPT, {
    workerData: queue.memory,
    name: 'wal',
    // Nothing in this thread outlives a batch, so a small young generation costs no time.
    youngGenerationMb: 3,
  });
  const worker = { thread, queue };
  thread.on('error', () => forget(worker)).on('exit', () => forget(worker));
  return worker;
}

async function stop(worker: WalWorker): Promise<void> {
  forget(worker);
  await stopThread(worker.thread);
}

function forget(worker: WalWorker): void {
  timers.clearTimeout(idle.get(worker));
  idle.delete(worker);
}
