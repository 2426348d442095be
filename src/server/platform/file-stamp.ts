import { once } from 'node:events';
import type { BigIntStats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Worker } from 'node:worker_threads';

/** Inline, because the check of a script file would need libuv's pool. */
const STAT_SCRIPT = `const { parentPort, workerData } = require('node:worker_threads');
parentPort.postMessage(workerData.map((path) => require('node:fs').statSync(path, { bigint: true })));`;

/** A fingerprint that changes when one of the files is modified or replaced. Never rejects. */
export async function stampOf(paths: readonly string[]): Promise<string> {
  const stamps: string[] = [];
  // One at a time, so that a hung disk occupies only one thread of the pool.
  for (const path of paths) stamps.push(await stampOfFile(path));
  return stamps.join();
}

/** Like {@link stampOf}, but works while the pool is full. Undefined after any failure. */
export async function stampInThread(paths: readonly string[]): Promise<string | undefined> {
  try {
    const options = { eval: true, name: 'stat', workerData: paths, execArgv: [] };
    const [found] = (await once(new Worker(STAT_SCRIPT, options), 'message')) as [BigIntStats[]];
    return found.map(formatStamp).join();
  } catch {
    return undefined;
  }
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
