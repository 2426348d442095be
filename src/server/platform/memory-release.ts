/**
 * Returns memory to the operating system after a peak. Neither V8 nor glibc does that by itself. V8
 * collects dead buffers only when a thread has allocated about 64 MB more, so never in an idle member.
 * malloc keeps every freed page that lies below one in use.
 */
import { getHeapStatistics } from 'node:v8';
import vm from 'node:vm';
import { libcFunction } from './libc.ts';

const TRIM_INTERVAL_MS = 5000;
const CHECK_INTERVAL_MS = 1000;
/** Checks between two collections. A busy thread collects more often than that by itself. */
const QUIET_CHECKS_MIN = 4;
/** Less growth than this, or than half of the heap, is not worth a collection. */
const GARBAGE_BYTES_MIN = 8 * 1024 * 1024;
/**
 * The growth for which the main thread does not wait until `QUIET_CHECKS_MAX`. A collection delays
 * the requests of about 30 ms, so one every few seconds would decide the p99 of a steady load.
 */
export const MAIN_THREAD_GARBAGE_BYTES: number = 32 * 1024 * 1024;
/** Memory also becomes garbage without any growth, as when a stalled client leaves. */
const QUIET_CHECKS_MAX = 30;

/**
 * `malloc_trim` leaves the free space at the top of each thread's arena alone. malloc releases that from a
 * threshold on, which it raises to up to 64 MiB after a large block was freed, unless it is set.
 */
const MALLOC_THRESHOLD_BYTES = 2 * 1024 * 1024;
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;

/**
 * Has V8 give back the 15 MiB that a start no longer needs, some seconds from now, as soon as the
 * process has little to do. V8 does that reliably after a context has come and gone (Node 20), so
 * one is made; without it, only after every other start.
 */
export function releaseStartMemory(): void {
  vm.runInNewContext('');
}

/** To be called once in each thread that serves requests. */
export function collectGarbagePeriodically(urgentBytes: number = GARBAGE_BYTES_MIN): void {
  let [lowestBytes, recentLowestBytes] = [Infinity, Infinity];
  let quietChecks = 0;
  const plan = (): void => void setTimeout(check, CHECK_INTERVAL_MS).unref();
  const check = (): void => {
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
    const bytes = heapBytes + bufferBytes;
    lowestBytes = Math.min(lowestBytes, bytes);
    recentLowestBytes = Math.min(recentLowestBytes, bytes);
    const [grownBytes, bytesMin] =
      ++quietChecks < QUIET_CHECKS_MAX
        ? [bytes - recentLowestBytes, urgentBytes]
        : [bytes - lowestBytes, GARBAGE_BYTES_MIN];
    const isWorthIt = grownBytes >= Math.max(bytesMin, heapBytes / 2);
    if (!isWorthIt || quietChecks < QUIET_CHECKS_MIN) return plan();
    [recentLowestBytes, quietChecks] = [Infinity, 0];
    // A Node.js without this API is left to its own collections.
    collect().then(plan, () => undefined);
  };
  check();
}

/**
 * V8 runs a full collection to measure its memory. Unlike that of `gc()`, it is incremental, and does
 * not stop the thread for the whole heap.
 */
async function collect(): Promise<void> {
  // Node's warning about an experimental API would be a plain line in the JSON log.
  const emitWarning = Reflect.get(process, 'emitWarning');
  process.emitWarning = () => undefined;
  let measured: Promise<unknown>;
  try {
    measured = vm.measureMemory({ execution: 'eager' });
  } finally {
    process.emitWarning = emitWarning;
  }
  await measured;
}

/** To be called once in the process. Returns false where glibc or the addon is missing. */
export function trimMallocPeriodically(): boolean {
  const trim = libcFunction('int malloc_trim(size_t)');
  const setOption = libcFunction('int mallopt(int, int)');
  if (trim === undefined || setOption === undefined) return false;
  for (const option of [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD])
    setOption(option, MALLOC_THRESHOLD_BYTES);
  // In the thread pool, since freeing hundreds of megabytes takes tens of milliseconds.
  const plan = (): void => void setTimeout(() => trim.async(0, plan), TRIM_INTERVAL_MS).unref();
  plan();
  return true;
}
