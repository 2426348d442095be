/**
 * Returns memory to the operating system after a peak. Neither V8 nor glibc does that by itself. V8
 * collects garbage only while a thread allocates, so an idle member would keep its dead buffers.
 * malloc keeps every freed page that lies below one in use.
 */
import { getHeapStatistics } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { requirePackage } from './installed-files.ts';

/** V8 starts a requested collection within about 15 s, so that a peak is gone within a minute. */
const COLLECT_INTERVAL_MS = 20_000;
/** A thread that is this close to its lowest use has too little garbage to collect. */
const GARBAGE_BYTES_MIN = 16 * 1024 * 1024;
const TRIM_INTERVAL_MS = 5000;

/** The part of Koffi's addon that is used here. */
interface ForeignFunctions {
  load(library: string): { func(declaration: string): ForeignFunction };
}

interface ForeignFunction {
  (...args: number[]): number;
  async(argument: number, done: () => void): void;
}

/**
 * Asks V8 to collect this thread's garbage, incrementally and once the thread allocates little. No
 * API does that, but V8 plans such a collection whenever a context has come and gone.
 */
export function requestIdleCollection(): void {
  runInNewContext('');
}

/** To be called once in each thread that serves requests. */
export function collectGarbageAfterPeaks(): void {
  let lowestBytes = allocatedBytes();
  const check = (): void => {
    const bytes = allocatedBytes();
    lowestBytes = Math.min(lowestBytes, bytes);
    if (bytes - lowestBytes >= GARBAGE_BYTES_MIN) requestIdleCollection();
  };
  setInterval(check, COLLECT_INTERVAL_MS).unref();
}

/** To be called once in the process. Returns false where glibc or the addon is missing. */
export function trimMallocPeriodically(): boolean {
  let trim: ForeignFunction;
  try {
    trim = (requirePackage('koffi') as ForeignFunctions)
      .load('libc.so.6')
      .func('int malloc_trim(size_t)');
  } catch {
    return false;
  }
  // In the thread pool, since freeing hundreds of megabytes takes tens of milliseconds.
  const plan = (): void => void setTimeout(() => trim.async(0, plan), TRIM_INTERVAL_MS).unref();
  plan();
  return true;
}

function allocatedBytes(): number {
  const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
  return heap + buffers;
}
