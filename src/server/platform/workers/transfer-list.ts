/**
 * Decides whether `postMessage` copies or transfers a buffer. After a thread's first transfer, V8
 * checks for a detached buffer on every typed array access. That costs 6% of a small put, which is
 * more than the copy.
 */
import type { Transferable } from 'node:worker_threads';

/** The first transfer pays off only from these sizes: per message, and per request in it. */
const FIRST_TRANSFER_BYTES = 131_072;
const REQUEST_BYTES = 2048;
/** Below this size, a copy is faster than a transfer. */
const TRANSFER_BYTES_MIN = 4096;

let hasTransferred = false;

/** The second argument of `postMessage`, for `bytes` that own their buffer. */
export function transferList({ length, buffer }: Uint8Array, requests = 1): Transferable[] {
  hasTransferred ||= length >= Math.max(FIRST_TRANSFER_BYTES, requests * REQUEST_BYTES);
  return hasTransferred && length >= TRANSFER_BYTES_MIN ? [buffer as ArrayBuffer] : [];
}

/** The second argument of `postMessage`, for buffers that must change their owner, whatever it costs. */
export function transferAll(buffers: readonly ArrayBuffer[]): Transferable[] {
  hasTransferred = true;
  return buffers.filter(({ byteLength }) => byteLength >= TRANSFER_BYTES_MIN);
}

/**
 * Frees the buffer of `bytes` now; all its views become empty. For a thread that receives many bytes
 * but allocates few objects, and so seldom collects garbage.
 */
export function freeBuffer({ length, buffer }: Uint8Array): void {
  if (length >= TRANSFER_BYTES_MIN) (buffer as ArrayBuffer).transfer(0);
}
