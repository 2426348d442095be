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
/** Minimum number of checks between forced GCs. In a busy thread, V8 collects more often anyway. */
const QUIET_CHECKS_MIN = 4;
/** Less growth than this, or than half of the heap, is not worth a collection. */
const GARBAGE_BYTES_MIN = 8 * 1024 * 1024;
/**
 * Memory growth at which the main thread forces a GC before `QUIET_CHECKS_MAX`. A GC delays
 * requests for about 30 ms, so one every few seconds would dominate the p99 of a steady load.
 */
export const MAIN_THREAD_GARBAGE_BYTES: number = 32 * 1024 * 1024;
/** Memory also becomes garbage without any growth, as when a stalled client leaves. */
const QUIET_CHECKS_MAX = 30;

/**
 * `malloc_trim` skips the free space at the top of each thread's arena. malloc releases it above a
 * threshold which, unless set explicitly, grows to up to 64 MiB when large blocks are freed.
 */
const MALLOC_THRESHOLD_BYTES = 2 * 1024 * 1024;
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;

/**
 * Makes V8 release about 15 MiB of startup garbage once the process is idle, some seconds later.
 * Disposing of a context triggers that reliably (Node 20); otherwise only half of all starts do it.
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
    // If Node.js lacks this API, rely on V8's automatic GC.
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
export function trimMallocPeriodically(intervalMs: number = TRIM_INTERVAL_MS): boolean {
  const trim = libcFunction('int malloc_trim(size_t)');
  const setOption = libcFunction('int mallopt(int, int)');
  if (trim === undefined || setOption === undefined) return false;
  for (const option of [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD])
    setOption(option, MALLOC_THRESHOLD_BYTES);
  // In the thread pool, since freeing hundreds of megabytes takes tens of milliseconds.
  const plan = (): void => void setTimeout(() => trim.async(0, plan), intervalMs).unref();
  plan();
  return true;
}
