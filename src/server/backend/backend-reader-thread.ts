/**
 * A worker thread that reads a store which the main thread has open. LevelDB lets several threads
 * of one process share a database. The store keeps track of these readers, so that it
 * can make them close their handles before it closes.
 */

import type { ResourceLimits, Worker } from 'node:worker_threads';
import { messageOf } from '../../base/error-text.ts';
import { BackendError, type BackendErrorCode, isCorruption } from '../../base/ports/backend.ts';
import { levelAddonFiles } from '../platform/installed-files.ts';
import { WorkerScript } from '../platform/worker-script.ts';
import type { ReaderCommand, SharedStore, StoreReader } from './shared-store.ts';

export interface ThreadOptions {
  /** The thread's script. It must create a ReadOnlyStore, and then send a first message. */
  readonly script: WorkerScript;
  readonly name: string;
  /** The thread's `workerData`, to which `directory` is added. */
  readonly data: object;
  readonly limits?: ResourceLimits;
}

/** Thrown when a thread fails before its first message. Its work can be done on the main thread. */
export class ThreadStartError extends Error {
  override readonly name = 'ThreadStartError';

  constructor(thread: string, cause: unknown) {
    super(`failed to start the ${thread} thread: ${messageOf(cause)}`, { cause });
  }
}

/**
 * The script of a thread that opens LevelDB. The native addon must not have changed since the
 * process started, either: another copy of it would not know that this process has the store open,
 * and would write to the same files.
 */
export function backendScript(url: URL): WorkerScript {
  return new WorkerScript(url, levelAddonFiles());
}

/**
 * An uncaught error of a worker arrives with its properties, but without its class. Only corruption
 * becomes a BackendError again: any other failure of a reader must not be fatal for the member.
 */
function restoreCorruption(error: Error): Error {
  if (error.name !== 'BackendError' || !('code' in error)) return error;
  const restored = new BackendError(error.code as BackendErrorCode, error.message);
  return isCorruption(restored) ? restored : error;
}

/** The main thread's side; `ReadOnlyStore` is the worker's. `Message` is what the worker sends. */
export class BackendReaderThread<Message> implements StoreReader {
  #worker: Worker | undefined;
  readonly #exited: Promise<void>;
  /** Messages not yet passed to {@link receive}. The worker's backpressure bounds their number. */
  readonly #messages: Message[] = [];
  #failure: Error | undefined;
  #hasStarted = false;
  #isReleased = false;
  #hasExited = false;
  /** Wakes a pending {@link receive}. */
  #wake: (() => void) | undefined;

  /** Throws BACKEND_CLOSED. If the thread cannot start, {@link receive} rejects with ThreadStartError. */
  constructor(store: SharedStore, options: ThreadOptions) {
    this.#exited = this.#run(store.addReader(this), options)
      .catch((error: unknown) => {
        this.#failure = new ThreadStartError(options.name, error);
      })
      .then(() => {
        this.#hasExited = true;
        store.removeReader(this);
        this.#wake?.();
      });
  }

  /** Settles once no thread runs any more; rejects if it failed to start. */
  async #run(directory: string, { script, name, data, limits = {} }: ThreadOptions): Promise<void> {
    const workerData = { ...data, directory };
    const worker = await script.start({ workerData, name, resourceLimits: limits });
    this.#worker = worker;
    if (this.#isReleased) this.#send({ kind: 'close' });
    worker.on('message', (message: Message) => {
      this.#messages.push(message);
      this.#wake?.();
    });
    worker.on('error', (error: Error) => {
      this.#failure ??= restoreCorruption(error);
    });
    const exited = new Promise((resolve) => worker.once('exit', resolve));
    await Promise.race([exited, new Promise((resolve) => worker.once('message', resolve))]);
    // An upgrade may have replaced the files while the thread was loading them.
    const failure = this.#messages.length === 0 ? this.#failure : await script.findChange();
    if (failure !== undefined) {
      await worker.terminate();
      throw failure;
    }
    this.#hasStarted = true;
    this.#wake?.();
    await exited;
  }

  /**
   * Resolves to the next message; rejects once the thread has exited and none is left. Only one
   * call may be pending at a time.
   */
  async receive(): Promise<Message> {
    while ((!this.#hasStarted || this.#messages.length === 0) && !this.#hasExited) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const message = this.#messages.shift();
    if (this.#hasStarted && message !== undefined) return message;
    throw (
      this.#failure ?? new BackendError('BACKEND_CLOSED', 'the backend was closed during the read')
    );
  }

  /** Acknowledges a message, so that the worker may send another. Transfers `buffer` for reuse. */
  acknowledge(buffer?: ArrayBuffer): void {
    if (buffer === undefined) this.#send({ kind: 'taken' });
    else this.#send({ kind: 'taken', buffer }, [buffer]);
  }

  release(): Promise<void> {
    this.#isReleased = true;
    this.#send({ kind: 'close' });
    return this.#exited;
  }

  #send(command: ReaderCommand, buffers: readonly ArrayBuffer[] = []): void {
    this.#worker?.postMessage(command, buffers);
  }
}
