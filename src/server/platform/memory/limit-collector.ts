/**
 * Collects dead buffers while the process is close to its memory limit. V8 waits until a thread has
 * allocated 64 MiB of buffers, and lets it allocate more during the collection. No flag lowers that
 * amount, so three threads can fill a small container with garbage alone.
 */
import { openSync, readSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
import { libcFunction } from '../libc.ts';
import { exposeGc, type Gc } from './v8-flags.ts';

const LIMIT_KEY = 'etcd-ts memory limit';
const MIB = 1024 * 1024;
const CHECK_INTERVAL_MS = 3;
/** Buffer growth that justifies a minor GC, which takes about a millisecond. */
const MINOR_BYTES = 4 * MIB;
/**
 * Growth that justifies a full GC. As that pauses the thread, half the heap size is required if
 * that is more.
 */
const MAJOR_BYTES = 12 * MIB;
/** Within this distance of the limit, `malloc_trim` returns free pages to the kernel. */
const TRIM_BYTES = 64 * MIB;

export interface CollectorPorts {
  /** This thread's memory usage, including garbage. */
  usage(): { readonly heapBytes: number; readonly bufferBytes: number };
  /** The resident anonymous memory of the whole process. */
  anonymousBytes(): number;
  collect(type: 'minor' | 'major'): void;
}

export class LimitCollector {
  readonly #ports: CollectorPorts;
  readonly #minorFromBytes: number;
  readonly #majorFromBytes: number;
  /** The lowest size of the buffers since the last collection of any type. */
  #afterMinorBytes = Infinity;
  /** The lowest size of buffers and heap since the last full collection. */
  #afterMajorBytes = Infinity;

  constructor(limitBytes: number, ports: CollectorPorts) {
    this.#ports = ports;
    this.#minorFromBytes = limitBytes - Math.max(128 * MIB, limitBytes / 4);
    this.#majorFromBytes = limitBytes - Math.max(96 * MIB, limitBytes / 5);
  }

  check(): void {
    const ports = this.#ports;
    if (this.#measure().bufferBytes - this.#afterMinorBytes < MINOR_BYTES) return;
    const anonymousBytes = ports.anonymousBytes();
    if (anonymousBytes < this.#minorFromBytes) return;
    ports.collect('minor');
    this.#afterMinorBytes = Infinity;
    const { heapBytes, bufferBytes } = this.#measure();
    if (anonymousBytes < this.#majorFromBytes) return;
    if (heapBytes + bufferBytes - this.#afterMajorBytes < Math.max(MAJOR_BYTES, heapBytes / 2))
      return;
    ports.collect('major');
    this.#afterMajorBytes = Infinity;
    this.#measure();
  }

  #measure(): ReturnType<CollectorPorts['usage']> {
    const usage = this.#ports.usage();
    this.#afterMinorBytes = Math.min(this.#afterMinorBytes, usage.bufferBytes);
    this.#afterMajorBytes = Math.min(this.#afterMajorBytes, usage.bufferBytes + usage.heapBytes);
    return usage;
  }
}

/**
 * Applies to this thread and all later threads. Only a program that owns its process may call it.
 */
export function setMemoryLimit(bytes: number): void {
  setEnvironmentData(LIMIT_KEY, bytes);
}

/** To be called once in each thread that handles values. Does nothing without a limit or `/proc`. */
export function collectNearLimit(): void {
  const limitBytes = Number(getEnvironmentData(LIMIT_KEY) ?? Infinity);
  const anonymousBytes = limitBytes === Infinity ? undefined : openMemoryStatus();
  if (anonymousBytes === undefined) return;
  let gc: Gc | undefined;
  const collector = new LimitCollector(limitBytes, {
    anonymousBytes,
    usage: () => {
      const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
      return { heapBytes, bufferBytes };
    },
    collect: (type) => {
      gc ??= exposeGc();
      if (type === 'minor') gc({ type });
      else gc();
      // Each thread has its own malloc arena, whose free pages no other can use. This trims them all.
      if (type === 'major' && isMainThread && anonymousBytes() > limitBytes - TRIM_BYTES)
        libcFunction('int malloc_trim(size_t)')?.(0);
    },
  });
  let dueMs = 0;
  const afterTurn = (): void => {
    // Unlike a timer, an unreferenced immediate never wakes an idle thread.
    setImmediate(afterTurn).unref();
    const nowMs = performance.now();
    if (nowMs < dueMs) return;
    dueMs = nowMs + CHECK_INTERVAL_MS;
    collector.check();
  };
  afterTurn();
}

/** The file stays open, so that reading it needs no free descriptor. */
function openMemoryStatus(): (() => number) | undefined {
  const text = Buffer.alloc(4096);
  let descriptor: number;
  try {
    descriptor = openSync('/proc/self/status', 'r');
  } catch {
    return undefined;
  }
  return () => {
    try {
      const status = text.toString('latin1', 0, readSync(descriptor, text, 0, text.length, 0));
      // Some sandboxes report only the total.
      return (
        1024 * Number((/RssAnon:\s*(\d+)/.exec(status) ?? /VmRSS:\s*(\d+)/.exec(status))?.[1] ?? 0)
      );
    } catch {
      return 0;
    }
  };
}
