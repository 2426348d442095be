/** The waiting reads of one priority: batches for the thread, and single reads for the pool. */
import type { BackgroundFile, BatchedRead } from '../../../base/ports/file-system.ts';

export const BATCH_READS_MAX = 64;
export const BATCH_BYTES_MAX: number = 768 * 1024;

/**
 * For the reader thread, which fills its buffer `batch` with these reads, one after the other. Each
 * read is a descriptor, a position, a length and a CRC-32.
 */
export type BatchRequest = readonly [batch: number, reads: Float64Array];
export const READ_FIELDS = 4;
/** `failed` has the numbers of the reads that were not read in full and verified. */
export type BatchResponse = readonly [batch: number, failed: readonly number[]];

export interface FileRead {
  readonly file: Pick<BackgroundFile, 'read'>;
  readonly descriptor: number;
  readonly read: BatchedRead;
  readonly onEnd: () => void;
}

export class ReadQueue {
  /** Requested in the current task, and not yet distributed. */
  readonly requested: FileRead[] = [];
  readonly batches: FileRead[][] = [];
  readonly forPool: FileRead[] = [];
  /** The reads that are in the pool, and their limit. */
  poolReads = 0;
  readonly poolReadsMax: number;

  constructor(poolReadsMax: number) {
    this.poolReadsMax = poolReadsMax;
  }

  /** The requested reads go to the pool if it then has at most `fewMax`, or if they are too long. */
  distribute(fewMax: number = this.poolReadsMax): void {
    const isFew = this.poolReads + this.forPool.length + this.requested.length <= fewMax;
    let batch = this.batches.at(-1);
    let bytes = batch?.reduce((sum, one) => sum + one.read.extent.length, 0) ?? 0;
    for (const one of this.requested.splice(0)) {
      const { length } = one.read.extent;
      if (isFew || length > BATCH_BYTES_MAX) {
        this.forPool.push(one);
        continue;
      }
      if (
        batch === undefined ||
        batch.length === BATCH_READS_MAX ||
        bytes + length > BATCH_BYTES_MAX
      ) {
        batch = [];
        bytes = 0;
        this.batches.push(batch);
      }
      batch.push(one);
      bytes += length;
    }
  }
}
