/**
 * A thread that reads a store which the main thread has open. LevelDB lets several threads of one
 * process open a folder. The store is lent, so that it can be asked back before it closes.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { ResourceLimits, Worker } from 'node:worker_threads';
import { messageOf } from '../../base/error-text.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { WorkerScript } from '../platform/worker-script.ts';
import type { ReaderCommand } from './read-only-store.ts';

/** Stands for another thread of this process that reads a store of this one. */
export interface Borrower {
  /** Asks for the store back; resolves when the other thread has closed it. */
  recall(): Promise<void>;
}

/** A store that several threads of this process may have open. */
export interface Lender {
  /**
   * Lends the store until `takeBack`. Returns the folder, which the other thread is to open as
   * `shared`.
   */
  lend(borrower: Borrower): string;
  takeBack(borrower: Borrower): void;
}

export interface ThreadOptions {
  /** The thread's script, which makes a ReadOnlyStore and then sends a first message. */
  readonly script: WorkerScript;
  readonly name: string;
  /** The thread's `workerData`, to which `folder` is added. */
  readonly data: object;
  readonly limits?: ResourceLimits;
}

/** A thread has failed before its first message. Its work can be done on the main thread. */
export class ThreadStartError extends Error {
  override readonly name = 'ThreadStartError';

  constructor(thread: string, cause: unknown) {
    super(`failed to start the ${thread} thread: ${messageOf(cause)}`, { cause });
  }
}

/**
 * The script of a thread that opens LevelDB. The addon must stay the same, too: another copy of it
 * would not know that this process has the store open, and would write to the same files.
 */
export function backendScript(url: URL): WorkerScript {
  const level = createRequire(import.meta.url).resolve('level');
  const addon = dirname(createRequire(level).resolve('classic-level'));
  return new WorkerScript(url, [join(addon, 'package.json')]);
}

/** The main thread's end; `Message` is what the thread sends. */
export class BackendReaderThread<Message> implements Borrower {
  readonly #worker: Worker;
  readonly #exited: Promise<void>;
  /** Messages that nobody has received yet; the thread waits before they become too many. */
  readonly #messages: Message[] = [];
  #failure: Error | undefined;
  #hasStarted = false;
  #hasExited = false;
  /** Wakes {@link receive}, while that waits for a message. */
  #wake: (() => void) | undefined;

  /** Throws ThreadStartError, or BACKEND_CLOSED. */
  constructor(lender: Lender, { script, name, data, limits = {} }: ThreadOptions) {
    const workerData = { ...data, folder: lender.lend(this) };
    try {
      this.#worker = script.start({ workerData, name, resourceLimits: limits });
    } catch (error) {
      lender.takeBack(this);
      throw new ThreadStartError(name, error);
    }
    this.#worker.once('message', () => {
      const change = script.findChange();
      this.#hasStarted = change === undefined;
      if (change === undefined) return;
      this.#failure = new ThreadStartError(name, change);
      void this.#worker.terminate();
    });
    this.#worker.on('message', (message: Message) => {
      if (!this.#hasStarted) return;
      this.#messages.push(message);
      this.#wake?.();
    });
    this.#worker.on('error', (error: Error) => {
      this.#failure ??= this.#hasStarted ? error : new ThreadStartError(name, error);
    });
    this.#exited = new Promise((resolve) => {
      this.#worker.once('exit', () => {
        this.#hasExited = true;
        lender.takeBack(this);
        this.#wake?.();
        resolve();
      });
    });
  }

  /** The next message, in order; rejects when there will be none. One call at a time. */
  async receive(): Promise<Message> {
    while (this.#messages.length === 0 && !this.#hasExited) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const message = this.#messages.shift();
    if (message !== undefined) return message;
    throw this.#failure ?? new BackendError('BACKEND_CLOSED', 'the backend was closed meanwhile');
  }

  /** Tells the thread that a message was taken: it may send more. Gives `buffer` back to it. */
  taken(buffer?: ArrayBuffer): void {
    if (buffer === undefined) this.#send({ kind: 'taken' });
    else this.#send({ kind: 'taken', buffer }, [buffer]);
  }

  recall(): Promise<void> {
    this.#send({ kind: 'close' });
    return this.#exited;
  }

  #send(command: ReaderCommand, buffers: readonly ArrayBuffer[] = []): void {
    this.#worker.postMessage(command, buffers);
  }
}
