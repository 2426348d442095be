/** The script of the `reader` thread. */
import { readSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { libcFunction } from '../libc.ts';
import { reportLoaded, threadPort } from '../thread-port.ts';
import type { BatchRequest, ThreadRead } from './read-queue.ts';

const FADVISE = 'int posix_fadvise(int, int64_t, int64_t, int)';
const WILLNEED = 3;
/** A read that takes longer than this, plus the time per byte, may have waited for the disk. */
const CACHED_MS = 0.06;
const CACHED_MS_PER_BYTE = 2e-6;
/** A batch of this many reads belongs to a list, which will probably need their neighbours too. */
const LIST_READS_MIN = 32;
/** On a network disk, which limits operations, reading this much costs little more than one page. */
const LIST_BLOCK_BYTES = 64 * 1024;

const port = threadPort();
const buffers = workerData as readonly Uint8Array[];

function read(
  [descriptor, position, length]: ThreadRead,
  buffer: Uint8Array,
  start: number,
): boolean {
  try {
    return readSync(descriptor, buffer, start, length, position) === length;
  } catch {
    // The main thread repeats a failed read in the pool, which reports the error.
    return false;
  }
}

/** Lets the disk work on the reads of a batch in parallel, from number `from` on. */
function readAhead(reads: readonly ThreadRead[], from: number): void {
  const advise = libcFunction(FADVISE);
  const blockBytes = reads.length < LIST_READS_MIN ? 1 : LIST_BLOCK_BYTES;
  for (const [descriptor, position, length] of reads.slice(from)) {
    const start = position - (position % blockBytes);
    const end = Math.ceil((position + length) / blockBytes) * blockBytes;
    advise?.(descriptor, start, end - start, WILLNEED);
  }
}

/** Whether the previous batch has waited for the disk. */
let wasCold = false;

port.on('message', ([batch, reads]: BatchRequest) => {
  if (wasCold) readAhead(reads, 0);
  let [start, isCold] = [0, false];
  const succeeded = reads.map((one, at) => {
    const [startMs, length] = [performance.now(), one[2]];
    const hasRead = read(one, buffers[batch] as Uint8Array, start);
    start += length;
    const isSlow = performance.now() - startMs >= CACHED_MS + length * CACHED_MS_PER_BYTE;
    if (isSlow && !isCold && !wasCold) readAhead(reads, at + 1);
    isCold ||= isSlow;
    return hasRead;
  });
  wasCold = isCold;
  port.postMessage([batch, succeeded]);
});
reportLoaded();
