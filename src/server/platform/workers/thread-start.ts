/**
 * Starts every worker thread. An optional thread runs only if the process has memory for it, and if
 * its code is of this process's version.
 */
import type { Worker, WorkerOptions } from 'node:worker_threads';
import { messageOf } from '../../../base/error-text.ts';
import { reservationObstacle } from '../memory/reservable-memory.ts';
import { newGuardedThread, stopThread } from '../native-calls.ts';
import { ThreadError } from './thread-error.ts';
import { THREAD_LOADED } from './thread-port.ts';
import type { WorkerScript } from './worker-script.ts';

/** V8 would reserve up to 512 MiB for each thread's machine code, which takes a few MiB. */
const CODE_RANGE_MB = 32;

export type ThreadScript = Pick<WorkerScript, 'newWorker' | 'findChange'>;

export interface ThreadPlan {
  readonly name: string;
  readonly workerData?: unknown;
  readonly youngGenerationMb: number;
  readonly oldGenerationMb?: number;
}

export interface ThreadListeners<Message> {
  /** May be called before the start has completed, if the thread posts while it loads. */
  readonly onMessage?: (message: Message) => void;
  /** Called once a thread that has started exits, with its uncaught error or its exit code. */
  readonly onExit?: (cause: Error) => void;
  /** Terminates a thread that is still starting. */
  readonly signal?: AbortSignal;
}

/** The thread has done no work, and another can do it. */
export class ThreadStartError extends Error {
  override readonly name = 'ThreadStartError';

  constructor(thread: string, cause: unknown) {
    super(`failed to start the ${thread} thread: ${messageOf(cause)}`, { cause });
  }
}

/** Threads that may not have reserved their memory yet. */
let loadingThreads = 0;

/** Resolves once the thread has called `reportLoaded`. Rejects with ThreadStartError. */
export async function startThread<Message>(
  script: ThreadScript,
  plan: ThreadPlan,
  listeners: ThreadListeners<Message> = {},
): Promise<Worker> {
  try {
    await checkUnchanged(script);
    listeners.signal?.throwIfAborted();
    checkMemory();
    loadingThreads++;
    try {
      return await awaitLoaded(newThread(script, plan), script, listeners);
    } finally {
      loadingThreads--;
    }
  } catch (error) {
    throw new ThreadStartError(plan.name, error);
  }
}

/**
 * For a thread without which a member cannot start. It takes messages while it loads, and its caller
 * handles its errors. Throws if the script has changed.
 */
export function startRequiredThread(script: WorkerScript, plan: ThreadPlan): Worker {
  const change = script.findChangeSync();
  if (change !== undefined) throw change;
  return newThread(script, plan);
}

function newThread(script: ThreadScript, plan: ThreadPlan): Worker {
  return newGuardedThread(() => script.newWorker(optionsOf(plan)));
}

async function awaitLoaded<Message>(
  worker: Worker,
  script: ThreadScript,
  { onMessage, onExit, signal }: ThreadListeners<Message>,
): Promise<Worker> {
  let failure: Error | undefined;
  let hasStarted = false;
  const terminate = (): void => void stopThread(worker);
  signal?.addEventListener('abort', terminate);
  try {
    await new Promise<void>((resolve, reject) => {
      worker.on('message', (message: Message | typeof THREAD_LOADED) =>
        message === THREAD_LOADED ? resolve() : onMessage?.(message),
      );
      // 'exit' follows every error.
      worker.on('error', (error: Error) => (failure ??= error));
      worker.on('exit', (code) => {
        failure ??= new ThreadError(`it exited with code ${code}`);
        if (hasStarted) onExit?.(failure);
        else reject(failure);
      });
    });
    // An upgrade may have replaced the files while the thread was loading them.
    await checkUnchanged(script);
    signal?.throwIfAborted();
    if (failure !== undefined) throw failure;
    hasStarted = true;
    return worker;
  } catch (error) {
    await stopThread(worker);
    throw error;
  } finally {
    signal?.removeEventListener('abort', terminate);
  }
}

async function checkUnchanged(script: ThreadScript): Promise<void> {
  const change = await script.findChange();
  if (change !== undefined) throw change;
}

/** V8 aborts the whole process if it cannot reserve a new thread's memory. */
function checkMemory(): void {
  const obstacle = reservationObstacle(loadingThreads + 1);
  if (obstacle !== undefined) throw new ThreadError(obstacle);
}

function optionsOf(plan: ThreadPlan): WorkerOptions {
  const { name, workerData, youngGenerationMb, oldGenerationMb } = plan;
  const old = oldGenerationMb === undefined ? {} : { maxOldGenerationSizeMb: oldGenerationMb };
  return {
    name,
    workerData,
    // The options of a host program, such as `--input-type` or a loader, are not meant for this script.
    execArgv: process.execArgv.filter((option) => option === '--enable-source-maps'),
    resourceLimits: {
      codeRangeSizeMb: CODE_RANGE_MB,
      maxYoungGenerationSizeMb: youngGenerationMb,
      ...old,
    },
  };
}
