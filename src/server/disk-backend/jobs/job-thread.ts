/**
 * The thread of one job: a snapshot, an export or an import. LevelDB lets several threads of one
 * process share a database. The store keeps track of these readers, so that it can make them close
 * their handles before it closes.
 */

import type { Worker } from 'node:worker_threads';
import { BackendError } from '../../../base/ports/backend.ts';
import { levelAddonFiles } from '../../platform/installed-files.ts';
import { scriptUrl } from '../../platform/workers/script-url.ts';
import { startThread, type ThreadScript } from '../../platform/workers/thread-start.ts';
import { WorkerScript } from '../../platform/workers/worker-script.ts';
import type { SharedStore, StoreReader } from '../shared-store.ts';
import {
  errorOf,
  type JobMethods,
  type JobRequest,
  type JobResponse,
  PART_BYTES,
} from './job-messages.ts';

/**
 * The LevelDB addon must not have changed either: another copy of it would not know that this
 * process has the store open, and would write to the same files.
 */
const SCRIPT = new WorkerScript(scriptUrl('job-worker', import.meta.url), levelAddonFiles());

/** Up to this size, the main thread does a job in slices, for less CPU time than a thread's start. */
export const SMALL_JOB_BYTES: number = 8 * 1024 * 1024;
/** Backpressure: the number of parts that are requested before they are needed. */
export const PARTS_AHEAD_MAX = 4;

/**
 * Rows are off-heap, but V8 counts them when it schedules garbage collection: with a small heap, a
 * reader of the backend would spend more time on GC than on reading.
 */
const READER_HEAP = { youngGenerationMb: 48, oldGenerationMb: 256 };
/** The pages of a file are garbage once they are read, and a small young generation frees them early. */
const IMPORT_HEAP = { youngGenerationMb: 4 };

type Result<Method extends keyof JobMethods> = Awaited<ReturnType<JobMethods[Method]>>;

interface Call {
  readonly resolve: (result: never) => void;
  readonly reject: (error: Error) => void;
}

export class JobThread implements StoreReader {
  /** The directory of the store, or empty for a job without one. */
  readonly directory: string;
  readonly #store: SharedStore | undefined;
  readonly #released = new AbortController();
  readonly #started: Promise<Worker>;
  readonly #exited: Promise<void>;
  /** The requests without a response, oldest first. */
  readonly #calls: Call[] = [];
  /** Why no further request is served. */
  #failure: Error | undefined;

  /** Starts the thread, which the caller must release. Throws BACKEND_CLOSED. */
  constructor(store: SharedStore | undefined, script: ThreadScript = SCRIPT) {
    this.#store = store;
    this.directory = store?.addReader(this) ?? '';
    const { promise: exited, resolve: onExit } = Promise.withResolvers<Error>();
    this.#exited = exited.then((cause) => this.#end(cause));
    this.#started = startThread<JobResponse>(
      script,
      { name: 'job', ...(store === undefined ? IMPORT_HEAP : READER_HEAP) },
      { onMessage: (response) => this.#receive(response), onExit, signal: this.#released.signal },
    );
    this.#started.catch(onExit);
  }

  /**
   * Rejects with the error that the thread has met, with ThreadStartError, or with BACKEND_CLOSED
   * once the thread is released.
   */
  call<Method extends keyof JobMethods>(
    method: Method,
    ...args: Parameters<JobMethods[Method]>
  ): Promise<Result<Method>> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#post(
      { method, args },
      args.filter((arg) => arg instanceof ArrayBuffer),
    );
    return new Promise((resolve, reject) => this.#calls.push({ resolve, reject }));
  }

  /**
   * Yields the job's parts. Each stays valid until a whole later part has been consumed, and its
   * buffer then returns to the thread: with a new buffer for each part, V8 would run a full GC in
   * both threads ten times a second.
   */
  async *parts(): AsyncGenerator<Uint8Array, void, undefined> {
    const ahead: Promise<Uint8Array | undefined>[] = [];
    let [previous, spare]: (ArrayBuffer | undefined)[] = [];
    for (;;) {
      while (ahead.length < PARTS_AHEAD_MAX) {
        const requested = this.call('nextPart', spare);
        // A failure is reported when its part is due.
        requested.catch(() => undefined);
        ahead.push(requested);
        spare = undefined;
      }
      const part = await ahead.shift();
      if (part === undefined) return;
      yield part;
      // A short part is the last.
      if (part.length < PART_BYTES) return;
      [spare, previous] = [previous, part.buffer as ArrayBuffer];
    }
  }

  /** Resolves when the thread has closed the store and exited. */
  release(): Promise<void> {
    this.#failure ??= new BackendError('BACKEND_CLOSED', 'the backend was closed during the read');
    this.#released.abort();
    this.#post('close');
    return this.#exited;
  }

  #post(request: JobRequest, transferred: ArrayBuffer[] = []): void {
    // If the start fails, `#end` rejects the calls.
    this.#started.then((worker) => worker.postMessage(request, transferred)).catch(() => undefined);
  }

  #receive(response: JobResponse): void {
    const call = this.#calls.shift();
    if ('failure' in response) call?.reject(errorOf(response.failure));
    else call?.resolve(response.result as never);
  }

  #end(cause: Error): void {
    this.#failure ??= cause;
    this.#store?.removeReader(this);
    for (const call of this.#calls.splice(0)) call.reject(this.#failure);
  }
}
