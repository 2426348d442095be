/**
 * Decides whether bytes are copied to another thread, or their buffer is given away. Once a thread has
 * given one away, V8 checks for that at each access to any typed array: 6 % of a put of a short value,
 * which is more than its copy costs.
 */
import { MessageChannel, type MessagePort, type TransferListItem } from 'node:worker_threads';

/** Bytes of a message, and of each request in it, from which on a copy costs more than those checks. */
const FIRST_BYTES = 131_072;
const REQUEST_BYTES = 2048;
/** Fewer bytes are copied in less time than a buffer changes hands. */
const LATER_BYTES = 4096;

let hasGiven = false;

/** The second argument of `postMessage`, for `bytes` that own their buffer. */
export function transferList({ length, buffer }: Uint8Array, requests = 1): TransferListItem[] {
  hasGiven ||= length >= Math.max(FIRST_BYTES, requests * REQUEST_BYTES);
  return hasGiven && length >= LATER_BYTES ? [buffer as ArrayBuffer] : [];
}

let closedPort: MessagePort | undefined;

/**
 * Frees the buffer of `bytes` now; all its views become empty. For a thread that receives many bytes
 * but allocates few objects, and so seldom collects garbage.
 */
export function freeBuffer({ length, buffer }: Uint8Array): void {
  if (length < LATER_BYTES) return;
  if (closedPort === undefined) {
    closedPort = new MessageChannel().port1;
    closedPort.close();
  }
  // A message to a closed port is dropped with all that it transfers. Node 20 has no other way.
  closedPort.postMessage(null, [buffer as ArrayBuffer]);
}
