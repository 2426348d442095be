import type { TransferListItem } from 'node:worker_threads';

/** Fewer bytes are copied on their way to another thread. */
const TRANSFERRED_BYTES_MIN = 1024 * 1024;

/**
 * The second argument of `postMessage` for bytes that own their buffer. Once a thread has given away
 * a buffer, V8 checks each access to any typed array for that: 6 % of a put, more than copies cost.
 */
export function transferList(bytes: Uint8Array | undefined): TransferListItem[] | undefined {
  if (bytes === undefined || bytes.length < TRANSFERRED_BYTES_MIN) return undefined;
  return [bytes.buffer as ArrayBuffer];
}
