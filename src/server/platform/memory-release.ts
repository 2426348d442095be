/**
 * Returns memory to the operating system after a peak. Neither V8 nor glibc does that by itself. V8
 * collects dead buffers only when a thread has allocated about 64 MB more, so never in an idle member.
 * malloc keeps every freed page that lies below one in use.
 */
import { getHeapStatistics } from 'node:v8';
import vm from 'node:vm';
import { requirePackage } from './installed-files.ts';

/** With V8's own delay, a thread collects every 20 to 30 s, so that a peak is gone within a minute. */
const COLLECT_PAUSE_MS = 10_000;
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
 * Has V8 give back the 15 MiB that a start no longer needs, some seconds from now, as soon as the
 * process has little to do. V8 does that reliably after a context has come and gone (Node 20), so
 * one is made; without it, only after every other start.
 */
export function releaseStartMemory(): void {
  vm.runInNewContext('');
}

/** To be called once in each thread that serves requests. */
export function collectGarbagePeriodically(): void {
  let lowestBytes = allocatedBytes();
  const plan = (): void => void setTimeout(check, COLLECT_PAUSE_MS).unref();
  const check = (): void => {
    const bytes = allocatedBytes();
    lowestBytes = Math.min(lowestBytes, bytes);
    if (bytes - lowestBytes < GARBAGE_BYTES_MIN) plan();
    // A Node.js without this API is left to its own collections.
    else nextCollection().then(plan, () => undefined);
  };
  plan();
}

/**
 * Resolves after the next full collection. If there is none within 10 to 20 s, V8 starts one for the
 * measurement. Unlike `gc()`, that one is incremental, and does not stop the thread for the whole heap.
 */
async function nextCollection(): Promise<void> {
  // Node's warning about an experimental API would be a plain line in the JSON log.
  const emitWarning = Reflect.get(process, 'emitWarning');
  process.emitWarning = () => undefined;
  let measured: Promise<unknown>;
  try {
    measured = vm.measureMemory();
  } finally {
    process.emitWarning = emitWarning;
  }
  await measured;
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
