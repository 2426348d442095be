/** The waiting reads of one priority: batches for the thread, and single reads for the pool. */
import type { BackgroundFile, BatchedRead } from '../../../base/ports/file-system.ts';

export const BATCH_READS_MAX = 64;
export const BATCH_BYTES_MAX: number = 768 * 1024;

/** For the reader thread, which fills its buffer `batch` with these reads, one after the other. */
export type BatchRequest = readonly [batch: number, reads: readonly ThreadRead[]];
export type ThreadRead = readonly [descriptor: number, position: number, length: number];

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
    let bytes = batch?.reduce((sum, one) => sum + one.read.length, 0) ?? 0;
    for (const one of this.requested.splice(0)) {
      const { length } = one.read;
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
