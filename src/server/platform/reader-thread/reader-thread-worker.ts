/** The script of the `reader` thread. */
import { readSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { workerData } from 'node:worker_threads';
import { crc32 } from '../hardware-crc.ts';
import { libcFunction } from '../libc.ts';
import { reportLoaded, threadPort } from '../workers/thread-port.ts';
import { type BatchRequest, type BatchResponse, READ_FIELDS } from './read-queue.ts';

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

function read(reads: Float64Array, at: number, target: Uint8Array): boolean {
  try {
    const [descriptor, position] = [reads[at] as number, reads[at + 1] as number];
    return readSync(descriptor, target, 0, target.length, position) === target.length;
  } catch {
    // The main thread repeats a failed read in the pool, which reports the error.
    return false;
  }
}

/** Lets the disk work on the reads of a batch in parallel, from field `from` on. */
function readAhead(reads: Float64Array, from: number): void {
  const advise = libcFunction(FADVISE);
  const blockBytes = reads.length < LIST_READS_MIN * READ_FIELDS ? 1 : LIST_BLOCK_BYTES;
  for (let at = from; at < reads.length; at += READ_FIELDS) {
    const [position, length] = [reads[at + 1] as number, reads[at + 2] as number];
    const start = position - (position % blockBytes);
    const end = Math.ceil((position + length) / blockBytes) * blockBytes;
    advise?.(reads[at] as number, start, end - start, WILLNEED);
  }
}

/** Whether the previous batch has waited for the disk. */
let wasCold = false;

port.on('message', ([batch, reads]: BatchRequest) => {
  if (wasCold) readAhead(reads, 0);
  const { buffer } = buffers[batch] as Uint8Array;
  const failed: number[] = [];
  let isCold = false;
  for (let at = 0, start = 0; at < reads.length; at += READ_FIELDS) {
    const target = new Uint8Array(buffer, start, reads[at + 2]);
    start += target.length;
    const startMs = performance.now();
    const hasRead = read(reads, at, target);
    const isSlow = performance.now() - startMs >= CACHED_MS + target.length * CACHED_MS_PER_BYTE;
    // Here the chunk is still in the CPU's cache. The main thread touches only the row that it needs.
    if (!hasRead || crc32(target) !== reads[at + 3]) failed.push(at / READ_FIELDS);
    if (isSlow && !isCold && !wasCold) readAhead(reads, at + READ_FIELDS);
    isCold ||= isSlow;
  }
  wasCold = isCold;
  port.postMessage([batch, failed] satisfies BatchResponse);
});
reportLoaded();
