/** The script of the `reader` thread. */
import { readSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { crc32 } from '../hardware-crc.ts';
import { libcFunction } from '../libc.ts';
import type { BatchRequest, ReadBatch } from './read-batch.ts';

const FADVISE = 'int posix_fadvise(int, int64_t, int64_t, int)';
const WILLNEED = 3;
/** A read that takes longer than this, plus the time per byte, may have waited for the disk. */
const CACHED_MS = 0.06;
const CACHED_MS_PER_BYTE = 2e-6;
/** A batch of this many reads belongs to a list, which will probably need their neighbours too. */
const LIST_READS_MIN = 32;
/** On a network disk, which limits operations, reading this much costs little more than one page. */
const LIST_BLOCK_BYTES = 64 * 1024;

const batches = workerData as readonly ReadBatch[];

function read({ descriptors, positions, lengths, starts, bytes }: ReadBatch, at: number): number {
  try {
    const [descriptor, position] = [descriptors[at] as number, positions[at] as number];
    return readSync(descriptor, bytes, starts[at] as number, lengths[at] as number, position);
  } catch {
    // The main thread repeats a failed read in the pool, which reports the error.
    return 0;
  }
}

/** Lets the disk work on the remaining reads of a batch in parallel. */
function readAhead({ descriptors, positions, lengths }: ReadBatch, from: number, reads: number) {
  const advise = libcFunction(FADVISE);
  const blockBytes = reads < LIST_READS_MIN ? 1 : LIST_BLOCK_BYTES;
  for (let at = from; at < reads; at++) {
    const position = positions[at] as number;
    const start = position - (position % blockBytes);
    const end = Math.ceil((position + (lengths[at] as number)) / blockBytes) * blockBytes;
    advise?.(descriptors[at] as number, start, end - start, WILLNEED);
  }
}

/** Whether the previous batch has waited for the disk. */
let wasCold = false;

parentPort?.on('message', ([number, reads]: BatchRequest) => {
  const batch = batches[number] as ReadBatch;
  if (wasCold) readAhead(batch, 0, reads);
  let isCold = false;
  for (let at = 0; at < reads; at++) {
    const startMs = performance.now();
    const length = read(batch, at);
    const tookMs = performance.now() - startMs;
    const start = batch.starts[at] as number;
    const isValid =
      length === batch.lengths[at] &&
      crc32(batch.bytes.subarray(start, start + length)) === batch.crcs[at];
    if (!isValid) batch.lengths[at] = -1;
    if (isCold || tookMs < CACHED_MS + length * CACHED_MS_PER_BYTE) continue;
    isCold = true;
    if (!wasCold) readAhead(batch, at + 1, reads);
  }
  wasCold = isCold;
  parentPort?.postMessage(number);
});
parentPort?.postMessage('started');
