/**
 * Every V8 flag that the program changes while it runs. V8 expects its flags before it starts, so each
 * one here has been checked against V8's source (`docs/decisions/0033-small-clusters.md`), and says why
 * a later change is safe. Flags apply to all threads: only a program that owns its process may set them.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The last version of Node.js in whose V8 the reducer's flag has been checked. */
const REDUCER_NODE_MAJOR_MAX = 26;
/** No memory reducer collects in the first 8 s of its thread. The rest is a margin. */
export const REDUCER_DEADLINE_S = 6;

/** Safe at any time: V8 reads it once whenever it computes the limit for the next full collection. */
export function setHeapGrowingPercent(percent: number): void {
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

/** Safe at any time: V8 reads the factor once for each attempt to grow, and skips the attempt at 1. */
export function allowYoungGrowth(isAllowed: boolean): void {
  setFlagsFromString(`--semi-space-growth-factor=${isAllowed ? 2 : 1}`);
}

/** Safe at any time: V8 reads it only when it creates a thread's heap, and caps it at the maximum. */
export function setMinSemiSpaceSize(mebibytes: number): void {
  setFlagsFromString(`--min-semi-space-size=${mebibytes}`);
}

export type Gc = (options?: { type: 'minor' }) => void;

/**
 * Returns V8's `gc` function. Safe at any time: V8 reads the first flag when it creates a context, and
 * the second when it begins a sweep, which it finishes in the same way whatever the flag then says.
 */
export function exposeGc(): Gc {
  setFlagsFromString('--expose-gc');
  // Otherwise buffers would be freed, and no longer counted, only some time after their collection.
  setFlagsFromString('--no-concurrent-array-buffer-sweeping');
  return runInNewContext('globalThis.gc ?? (() => {})') as Gc;
}

/**
 * Turns off the collections that V8 starts once a thread is idle, and returns whether it did.
 *
 * Safe only early: V8 aborts the process if a reducer has begun more collections than the flag allows.
 * With none begun, a limit of 0 ends each of the reducer's cycles at its first timer.
 */
export function tryDisableMemoryReducer(): boolean {
  if (Number.parseInt(process.versions.node, 10) > REDUCER_NODE_MAJOR_MAX) return false;
  if (process.uptime() >= REDUCER_DEADLINE_S) return false;
  setFlagsFromString('--memory-reducer-gc-count=0');
  return true;
}
