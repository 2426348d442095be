/**
 * Writes the server log to files on a thread of its own. On the main thread, a hung disk would
 * freeze the member at its next line; in the thread pool, a hung data disk would hide the lines that
 * report it.
 */

import type { Worker } from 'node:worker_threads';
import type { LogRotation } from '../../../member/config/log-rotation.ts';
import { scriptUrl } from '../workers/script-url.ts';
import { startThread } from '../workers/thread-start.ts';
import { WorkerScript } from '../workers/worker-script.ts';
import { logTimers } from './last-lines.ts';
import { PIPE_WAITING_BYTES_MAX } from './logger-outputs.ts';

/** How long an exit or a fatal line waits for the thread to write one more line. */
const FLUSH_MS_MAX = 1000;

export interface LogThreadData {
  readonly outputs: readonly string[];
  readonly rotation: LogRotation | undefined;
  /** One shared counter: the characters that were posted, and are not written yet. */
  readonly backlog: Int32Array;
}

export class LogThread {
  readonly #worker: Worker;
  readonly #backlog: Int32Array;
  #isFlushRegistered = false;

  /** Rejects if the thread cannot start, or cannot open an output. */
  static async start(outputs: readonly string[], rotation?: LogRotation): Promise<LogThread> {
    const backlog = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    const script = new WorkerScript(scriptUrl('log-thread-worker', import.meta.url));
    const workerData: LogThreadData = { outputs, rotation, backlog };
    const worker = await startThread(script, { name: 'log', workerData, youngGenerationMb: 3 });
    worker.unref();
    return new LogThread(worker, backlog);
  }

  private constructor(worker: Worker, backlog: Int32Array) {
    this.#worker = worker;
    this.#backlog = backlog;
  }

  /** Drops the line if too many are waiting for the disk. */
  readonly write = (line: string): void => {
    if (Atomics.load(this.#backlog, 0) >= PIPE_WAITING_BYTES_MAX) return;
    Atomics.add(this.#backlog, 0, line.length);
    this.#worker.postMessage(line);
    this.#flushAtExit();
  };

  #flushAtExit(): void {
    if (this.#isFlushRegistered) return;
    this.#isFlushRegistered = true;
    logTimers.after(FLUSH_MS_MAX, (isExiting) => {
      this.#isFlushRegistered = false;
      if (isExiting) this.#flush();
      else if (Atomics.load(this.#backlog, 0) > 0) this.#flushAtExit();
    });
  }

  #flush(): void {
    for (;;) {
      const left = Atomics.load(this.#backlog, 0);
      if (left === 0 || Atomics.wait(this.#backlog, 0, left, FLUSH_MS_MAX) === 'timed-out') return;
    }
  }
}
