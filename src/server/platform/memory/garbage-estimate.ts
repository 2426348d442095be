/**
 * Decides when a full collection is worth its cost: about a tenth of a second of CPU time, which is
 * as much as an idle member uses in ten seconds. Pure.
 */
const MIB = 1024 * 1024;
/** Minimum number of checks between forced GCs. In a busy thread, V8 collects more often anyway. */
const QUIET_CHECKS_MIN = 4;
/** After this many checks, less garbage justifies a collection. */
const QUIET_CHECKS_MAX = 30;
/** Less growth than this, or than half of the heap, is not worth a collection. */
export const GARBAGE_BYTES_MIN: number = 8 * MIB;
/** Compiled code and reused buffers stay below this, and never become garbage. */
const WARM_UP_BYTES = 24 * MIB;

export interface ThreadMemory {
  readonly heapBytes: number;
  readonly bufferBytes: number;
  /** The part of both that caches and indexes are known to use. */
  readonly liveBytes: number;
}

export class GarbageEstimate {
  readonly #urgentBytes: number;
  #lowestBytes = Infinity;
  #lowestSinceGcBytes = Infinity;
  #lowestBeforeGcBytes = Infinity;
  #quietChecks = 0;

  constructor(urgentBytes: number) {
    this.#urgentBytes = urgentBytes;
  }

  /** To be called once a second, except during a collection. If it returns true, the caller must collect. */
  check({ heapBytes, bufferBytes, liveBytes }: ThreadMemory): boolean {
    const bytes = heapBytes + bufferBytes - liveBytes;
    this.#lowestBytes = Math.min(this.#lowestBytes, bytes);
    this.#lowestSinceGcBytes = Math.min(this.#lowestSinceGcBytes, bytes);
    if (++this.#quietChecks < QUIET_CHECKS_MIN) return false;
    const isLate = this.#quietChecks >= QUIET_CHECKS_MAX;
    const grownBytes = bytes - this.#lowestSinceGcBytes;
    // Memory also becomes garbage without any growth, as when a stalled client leaves.
    const unexplainedBytes = isLate ? bytes - this.#lowestBytes - WARM_UP_BYTES : 0;
    // The response that caused the last collection may still have been in flight.
    const survivedBytes = isLate ? 0 : this.#lowestSinceGcBytes - this.#lowestBeforeGcBytes;
    const bytesMin = Math.max(isLate ? GARBAGE_BYTES_MIN : this.#urgentBytes, heapBytes / 2);
    if (Math.max(grownBytes, unexplainedBytes, survivedBytes) < bytesMin) return false;
    this.#lowestBeforeGcBytes = this.#lowestSinceGcBytes;
    this.#lowestSinceGcBytes = Infinity;
    this.#quietChecks = 0;
    return true;
  }
}
