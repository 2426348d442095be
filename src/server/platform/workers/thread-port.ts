/** A worker thread's side of `thread-start.ts`. */
import { type MessagePort, parentPort } from 'node:worker_threads';
import { defined } from '../../../base/assert.ts';

/** Contains a NUL, so that it equals no other message, such as a password hash. */
export const THREAD_LOADED = '\0loaded';

/** The port to the thread that has started this one. */
export function threadPort(): MessagePort {
  return defined(parentPort ?? undefined, 'this file must run in a worker thread');
}

/** To be called once the thread has loaded all of its code. */
export function reportLoaded(): void {
  threadPort().postMessage(THREAD_LOADED);
}
