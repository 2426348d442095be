import type { BigIntStats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Worker } from 'node:worker_threads';
import { THREAD_LOADED } from '../workers/thread-port.ts';
import { startThread, type ThreadScript } from '../workers/thread-start.ts';

const STAT_SOURCE = `const { parentPort, workerData } = require('node:worker_threads');
const stat = (path) => require('node:fs').statSync(path, { bigint: true });
parentPort.once('message', () => parentPort.postMessage(workerData.map(stat)));
parentPort.postMessage(${JSON.stringify(THREAD_LOADED)});`;
/** Inline, because the check of a script file would need libuv's pool. */
const STAT_SCRIPT: ThreadScript = {
  newWorker: (options) => new Worker(STAT_SOURCE, { ...options, eval: true }),
  findChange: async () => undefined,
};

/** A fingerprint that changes when one of the files is modified or replaced. Never rejects. */
export async function stampOf(paths: readonly string[]): Promise<string> {
  const stamps: string[] = [];
  // One at a time, so that a hung disk occupies only one thread of the pool.
  for (const path of paths) stamps.push(await stampOfFile(path));
  return stamps.join();
}

/** Like {@link stampOf}, but works while the pool is full. Undefined after any failure. */
export function stampInThread(paths: readonly string[]): Promise<string | undefined> {
  const plan = { name: 'stat', workerData: paths, youngGenerationMb: 1 };
  return new Promise((resolve) => {
    const onExit = (): void => resolve(undefined);
    const onMessage = (found: BigIntStats[]): void => resolve(found.map(formatStamp).join());
    startThread(STAT_SCRIPT, plan, { onMessage, onExit }).then(
      (worker) => worker.postMessage('stat'),
      onExit,
    );
  });
}

function formatStamp({ dev, ino, size, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${dev}:${ino}:${size}:${mtimeNs}:${ctimeNs}`;
}

async function stampOfFile(path: string): Promise<string> {
  try {
    return formatStamp(await stat(path, { bigint: true }));
  } catch {
    // The cause is reported when the file is read.
    return 'unreadable';
  }
}
