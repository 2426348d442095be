/**
 * Returns memory to the operating system after a peak. Neither V8 nor glibc does that by itself. V8
 * collects dead buffers only when a thread has allocated about 64 MB more, so never in an idle member.
 * malloc keeps every freed page that lies below one in use.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import vm from 'node:vm';
import { libcFunction } from '../libc.ts';
import { shareInterval } from '../shared-intervals.ts';
import { GARBAGE_BYTES_MIN, GarbageEstimate, type ThreadMemory } from './garbage-estimate.ts';

const MALLOC_TRIM = 'int malloc_trim(size_t)';
const BUFFER_SWEEP_MS = 50;
const TRIM_INTERVAL_MS = 5000;
/**
 * malloc spreads new blocks over all its free space, so under load, an arena becomes resident up to
 * its highest size ever within seconds. So a trim also follows once this many bytes of buffers are freed.
 */
const TRIM_FREED_BYTES = 4 * 1024 * 1024;
const CHECK_INTERVAL_MS = 1000;
/**
 * Memory growth at which the main thread forces a GC within 30 s of the last. A GC delays
 * requests for about 30 ms, so one every few seconds would dominate the p99 of a steady load.
 */
export const MAIN_THREAD_GARBAGE_BYTES: number = 32 * 1024 * 1024;

/**
 * `malloc_trim` skips the free space at the top of each thread's arena. malloc releases it above a
 * threshold which, unless set explicitly, grows to up to 64 MiB when large blocks are freed.
 */
const MALLOC_THRESHOLD_BYTES = 2 * 1024 * 1024;
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;

/**
 * Makes V8 release about 15 MiB of startup garbage once the process is idle, some seconds later.
 * Disposing of a context triggers that reliably; otherwise only half of all starts do it.
 */
export function releaseStartMemory(): void {
  vm.runInNewContext('');
}

/**
 * The checksum addon's allocator would take a huge page for a few bytes. To be called before the addon
 * loads, which then turns transparent huge pages off for the process.
 */
export function avoidHugePages(): void {
  process.env['MIMALLOC_ALLOW_THP'] ??= '0';
}

export type KnownMemory = Pick<ThreadMemory, 'liveBytes' | 'connections'>;

/** To be called once in each thread that serves requests. `known` tells what it is using. */
export function collectGarbagePeriodically(
  urgentBytes: number = GARBAGE_BYTES_MIN,
  known = (): KnownMemory => ({ liveBytes: 0, connections: 0 }),
): void {
  const estimate = new GarbageEstimate(urgentBytes);
  let isCollecting = false;
  const check = (): void => {
    if (isCollecting) return;
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
    const { liveBytes, connections } = known();
    isCollecting = estimate.check({ heapBytes, bufferBytes, liveBytes, connections });
    if (isCollecting) void collect().then(() => (isCollecting = false));
  };
  shareInterval(CHECK_INTERVAL_MS, check, { ref: false });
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

/** Returns dropped buffers to the kernel without waiting for the periodic checks. It changes no setting. */
export async function releaseDroppedBuffers(): Promise<void> {
  await collect();
  // V8 frees the buffers on another thread, after the collection.
  await sleep(BUFFER_SWEEP_MS, undefined, { ref: false });
  const trim = libcFunction(MALLOC_TRIM);
  if (trim !== undefined) await new Promise((done) => trim.async(0, done));
}

/** To be called once in the process. Returns false where glibc or the addon is missing. */
export function trimMallocPeriodically(intervalMs: number = TRIM_INTERVAL_MS): boolean {
  const trim = libcFunction(MALLOC_TRIM);
  const setOption = libcFunction('int mallopt(int, int)');
  if (trim === undefined || setOption === undefined) return false;
  for (const option of [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD])
    setOption(option, MALLOC_THRESHOLD_BYTES);
  let [waitedMs, peakBytes] = [0, 0];
  let isTrimming = false;
  const check = (): void => {
    const bytes = getHeapStatistics().external_memory;
    waitedMs += CHECK_INTERVAL_MS;
    peakBytes = Math.max(peakBytes, bytes);
    if (isTrimming || (waitedMs < intervalMs && peakBytes - bytes < TRIM_FREED_BYTES)) return;
    [waitedMs, peakBytes] = [0, bytes];
    isTrimming = true;
    // In the thread pool, since freeing hundreds of megabytes takes tens of milliseconds.
    trim.async(0, () => (isTrimming = false));
  };
  shareInterval(CHECK_INTERVAL_MS, check, { ref: false });
  return true;
}
