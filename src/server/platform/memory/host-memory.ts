/** Measures the memory of this process, and of everything that limits it, for `CacheSizer`. */
import { freemem, totalmem } from 'node:os';
import {
  cgroupPools,
  type MemoryPool,
  type ReadText,
} from '../../../member/config/cgroup-limits.ts';
import type { HostMemory, MemoryReading } from '../../../member/runtime/tasks/cache-sizer.ts';
import { parseBytes, residentBytes, textOf } from '../process-facts.ts';
import { releaseDroppedBuffers } from './memory-release.ts';
import { reservationPools } from './reservable-memory.ts';

/** The limits take many files to read, and can change at run time. They are read at most this often. */
const POOLS_INTERVAL_MS = 1000;
/** A large cgroup's statistics can take long on old kernels. So the interval is also this multiple of that. */
const POOLS_COST_FACTOR = 100;
/** A read also takes long if the process is paused in it. */
const POOLS_INTERVAL_MS_MAX = 10_000;

export class RealHostMemory implements HostMemory {
  readonly release: () => Promise<void> = releaseDroppedBuffers;
  readonly #read: ReadText;
  readonly #machineBytes = totalmem();
  #pools: readonly MemoryPool[] = [];
  #poolsDueMs = 0;

  constructor(read: ReadText = textOf) {
    this.#read = read;
  }

  measure(): MemoryReading {
    const processBytes = this.#processBytes();
    const nowMs = performance.now();
    // Without a free descriptor, every limit would seem to be gone.
    if (nowMs >= this.#poolsDueMs && processBytes !== Infinity) {
      this.#pools = [...cgroupPools(this.#read, processBytes), ...reservationPools(this.#read)];
      const tookMs = performance.now() - nowMs;
      const intervalMs = Math.max(POOLS_INTERVAL_MS, POOLS_COST_FACTOR * tookMs);
      this.#poolsDueMs = nowMs + Math.min(intervalMs, POOLS_INTERVAL_MS_MAX);
    }
    const machine = { sizeBytes: this.#machineBytes, freeBytes: freemem() };
    return { processBytes, machine, pools: this.#pools };
  }

  #processBytes(): number {
    const status = this.#read('/proc/self/status');
    const anonymousBytes = parseBytes(status, 'RssAnon');
    if (anonymousBytes === undefined) return residentBytes() ?? Infinity;
    return anonymousBytes + (parseBytes(status, 'VmSwap') ?? 0);
  }
}
