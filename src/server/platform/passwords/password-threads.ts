/**
 * Hashes and checks passwords in dedicated threads: bcrypt is slow by design, and must block
 * neither the event loop nor Node's thread pool. After a thread has failed no more are started, and
 * if none is left the main thread does the work.
 */

import { availableParallelism } from 'node:os';
import type { Worker } from 'node:worker_threads';
import type { Logger } from '../../../base/ports/logger.ts';
import { type Bcrypt, PASSWORDS_WAITING_MAX } from '../../../member/authn/passwords.ts';
import { callCancelled, ServerError } from '../../../member/cluster/server-error.ts';
import type { Caller } from '../../../mvcc/index.ts';
import { stopThread } from '../native-calls.ts';
import { scriptUrl } from '../workers/script-url.ts';
import { startThread } from '../workers/thread-start.ts';
import { WorkerScript } from '../workers/worker-script.ts';
import { type PasswordResult, type PasswordTask, runPasswordTask } from './password-tasks.ts';

const SCRIPT = new WorkerScript(scriptUrl('password-worker', import.meta.url));

/** Small machines use fewer threads, to leave one CPU for other work. */
const THREADS_MAX = 4;

/** Characters of a bcrypt hash: `$2a$10$`, the salt and the hash itself. */
const HASH_LENGTH = 60;
const COST_DEFAULT = 10;
const COST_MIN = 4;
const COST_MAX = 31;

export interface PasswordOptions {
  /** The bcrypt cost of new hashes, 4 to 31 (2^cost rounds). Other values select 10. */
  readonly cost: number;
  readonly logger: Logger;
}

interface Job {
  readonly task: PasswordTask;
  readonly caller: Caller | undefined;
  readonly resolve: (result: PasswordResult) => void;
  readonly reject: (error: unknown) => void;
}

interface Thread {
  /** Undefined until the thread has started. */
  worker: Worker | undefined;
  job: Job | undefined;
}

export class PasswordThreads implements Bcrypt {
  readonly concurrency: number = Math.min(THREADS_MAX, Math.max(1, availableParallelism() - 1));
  readonly #cost: number;
  readonly #waiting: Job[] = [];
  readonly #threads = new Set<Thread>();
  readonly #logger: Logger;
  #hasThreadFailed = false;
  /** The job that the main thread is working on. */
  #localJob: Job | undefined;
  readonly #closed = new AbortController();

  constructor({ cost, logger }: PasswordOptions) {
    this.#logger = logger;
    this.#cost = isCost(cost) ? cost : COST_DEFAULT;
  }

  /** Starts a thread, which takes as long as a login, so that the first login need not wait for it. */
  prepare(): void {
    this.#run({ kind: 'check', password: '', hash: dummyHash(COST_MIN) }).catch(() => undefined);
  }

  async hash(password: string, caller?: Caller): Promise<string> {
    const hash = await this.#run({ kind: 'hash', password, cost: this.#cost }, caller);
    return Buffer.from(String(hash)).toString('base64');
  }

  async matches(password: string, stored: Uint8Array | undefined): Promise<boolean> {
    const isHash = stored?.length === HASH_LENGTH;
    const hash = isHash ? Buffer.from(stored).toString('latin1') : dummyHash(this.#cost);
    const isMatch = await this.#run({ kind: 'check', password, hash });
    return isHash && isMatch === true;
  }

  /** Queues the task. A new thread is started only if all existing threads are busy. */
  #run(task: PasswordTask, caller?: Caller): Promise<PasswordResult> {
    return new Promise((resolve, reject) => {
      if (this.#closed.signal.aborted) {
        reject(new ServerError('SERVER_STOPPED', 'server stopped'));
      } else if (this.#waiting.length >= PASSWORDS_WAITING_MAX) {
        reject(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
      } else {
        // Checks jump the queue. At most `concurrency` are pending, so hashes do not starve.
        this.#waiting[task.kind === 'check' ? 'unshift' : 'push']({
          task,
          caller,
          resolve,
          reject,
        });
        this.#dispatch();
      }
    });
  }

  #dispatch(): void {
    while (this.#waiting[0]?.caller?.cancelled === true)
      this.#waiting.shift()?.reject(callCancelled());
    const [job] = this.#waiting;
    if (job === undefined) return;
    const idle = [...this.#threads].find((thread) => thread.job === undefined) ?? this.#newThread();
    if (idle !== undefined) {
      idle.job = this.#waiting.shift();
      idle.worker?.postMessage(job.task);
    } else if (this.#threads.size === 0 && this.#localJob === undefined) {
      this.#localJob = this.#waiting.shift();
      void runPasswordTask(job.task)
        .then(job.resolve, job.reject)
        .then(() => {
          this.#localJob = undefined;
          this.#dispatch();
        });
    }
  }

  #newThread(): Thread | undefined {
    if (this.#hasThreadFailed || this.#threads.size >= this.concurrency) return undefined;
    const thread: Thread = { worker: undefined, job: undefined };
    this.#threads.add(thread);
    this.#start(thread).catch((error: unknown) => this.#drop(thread, error));
    return thread;
  }

  /** Starts the worker, and runs the job that the thread has been given meanwhile. */
  async #start(thread: Thread): Promise<void> {
    const worker = await startThread<PasswordResult>(
      SCRIPT,
      { name: 'passwords', youngGenerationMb: 1 },
      {
        onMessage: (result) => this.#complete(thread, result),
        onExit: (cause) => this.#drop(thread, cause),
        signal: this.#closed.signal,
      },
    );
    thread.worker = worker;
    worker.postMessage(thread.job?.task);
  }

  #complete(thread: Thread, result: PasswordResult): void {
    thread.job?.resolve(result);
    thread.job = undefined;
    this.#dispatch();
  }

  /** Puts the job of a failed thread at the front of the queue. */
  #drop(thread: Thread, error: unknown): void {
    if (this.#closed.signal.aborted) return;
    this.#noteFailure(error);
    this.#threads.delete(thread);
    if (thread.job !== undefined) this.#waiting.unshift(thread.job);
    thread.job = undefined;
    this.#dispatch();
  }

  #noteFailure(error: unknown): void {
    this.#hasThreadFailed = true;
    this.#logger.warn(
      'a password hashing thread failed; no new ones are started until the member restarts',
      { error },
    );
  }

  /** Terminates the threads. Unfinished jobs reject with SERVER_STOPPED. */
  async close(): Promise<void> {
    this.#closed.abort();
    const threads = [...this.#threads];
    const jobs = [...this.#waiting.splice(0), ...threads.map(({ job }) => job), this.#localJob];
    for (const job of jobs) job?.reject(new ServerError('SERVER_STOPPED', 'server stopped'));
    await Promise.all(threads.map(async ({ worker }) => worker && stopThread(worker)));
  }
}

/** Whether `cost` is a valid bcrypt cost. */
export function isCost(cost: number): boolean {
  return cost >= COST_MIN && cost <= COST_MAX;
}

/**
 * A hash that matches no password but takes as long to check as a real one, so that timing does not
 * reveal whether the user has a password.
 */
function dummyHash(cost: number): string {
  return `$2a$${String(cost).padStart(2, '0')}$`.padEnd(HASH_LENGTH, '.');
}
