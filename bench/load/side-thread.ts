/** A thread for what goes on beside a load, so that no answer to the load waits for it. */
import { once } from 'node:events';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';
import { BenchError } from '../bench-error.ts';
import { listPrefixes } from './prefix-lists.ts';
import { saveSnapshot, takeSnapshots } from './snapshot-reader.ts';

const TASKS = { listPrefixes, saveSnapshot, takeSnapshots };

type Tasks = typeof TASKS;

interface Job<Name extends keyof Tasks> {
  readonly name: Name;
  readonly argument: Parameters<Tasks[Name]>[0];
}

export class SideThread {
  readonly #worker: Worker;

  /** Resolves when the thread can begin a task at once. */
  static async start(): Promise<SideThread> {
    const worker = new Worker(new URL(import.meta.url));
    await once(worker, 'message');
    return new SideThread(worker);
  }

  private constructor(worker: Worker) {
    this.#worker = worker;
  }

  /** Does one task at a time. Throws BENCH_ANSWER when it fails, which ends the thread. */
  run<Name extends keyof Tasks>(
    name: Name,
    argument: Job<Name>['argument'],
  ): Promise<Awaited<ReturnType<Tasks[Name]>>> {
    const job: Job<Name> = { name, argument };
    return new Promise((resolve, reject) => {
      this.#worker.once('message', resolve);
      this.#worker.once('error', (error: Error) => {
        reject(new BenchError('BENCH_ANSWER', `${name}: ${error.message}`, error));
      });
      this.#worker.postMessage(job);
    });
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}

/** What it throws ends the thread, as an error of the worker. */
async function work({ name, argument }: Job<keyof Tasks>): Promise<void> {
  const task = TASKS[name] as (argument: unknown) => Promise<unknown>;
  parentPort?.postMessage(await task(argument));
}

if (!isMainThread) {
  parentPort?.on('message', (job: Job<keyof Tasks>) => void work(job));
  parentPort?.postMessage('ready');
}
