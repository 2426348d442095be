/** The shared memory of one batch of reads. Its owner changes with each message that names it. */

export const BATCH_READS_MAX = 64;
export const BATCH_BYTES_MAX: number = 768 * 1024;

export interface ReadBatch {
  readonly descriptors: Float64Array;
  readonly positions: Float64Array;
  /** The requested lengths. The thread sets those to -1 that it could not read and verify. */
  readonly lengths: Float64Array;
  readonly crcs: Float64Array;
  /** Where each read begins in `bytes`. */
  readonly starts: Float64Array;
  readonly bytes: Uint8Array;
}

/** The thread responds with the batch's number. */
export type BatchRequest = readonly [batch: number, reads: number];

export function createBatch(): ReadBatch {
  const column = (): Float64Array => new Float64Array(new SharedArrayBuffer(8 * BATCH_READS_MAX));
  const bytes = new Uint8Array(new SharedArrayBuffer(BATCH_BYTES_MAX));
  return {
    descriptors: column(),
    positions: column(),
    lengths: column(),
    crcs: column(),
    starts: column(),
    bytes,
  };
}

/** V8 copies from shared memory byte by byte, unless both sides are aligned. */
export function aligned(length: number): number {
  return length + (-length & 7);
}
