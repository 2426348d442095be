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

/** So many closed connections leave about {@link GARBAGE_BYTES_MIN} behind. */
const CLOSED_CONNECTIONS_MIN = 500;
/** One collection leaves a few objects in every page of the heap. Each further one moves up to 4 MB of them together. */
const COMPACTING_COLLECTIONS = 4;

export interface ThreadMemory {
  readonly heapBytes: number;
  readonly bufferBytes: number;
  /** The part of both that caches and indexes are known to use. */
  readonly liveBytes: number;
  /** The open connections for which the thread holds memory. */
  readonly connections: number;
}

export class GarbageEstimate {
  readonly #urgentBytes: number;
  #lowestBytes = Infinity;
  #lowestSinceGcBytes = Infinity;
  #lowestBeforeGcBytes = Infinity;
  #quietChecks = 0;
  /** The most connections since many have last closed. */
  #connectionsMax = 0;
  #collectionsDue = 0;

  constructor(urgentBytes: number) {
    this.#urgentBytes = urgentBytes;
  }

  /** To be called once a second, except during a collection. If it returns true, the caller must collect. */
  check({ heapBytes, bufferBytes, liveBytes, connections }: ThreadMemory): boolean {
    const bytes = heapBytes + bufferBytes - liveBytes;
    this.#lowestBytes = Math.min(this.#lowestBytes, bytes);
    this.#lowestSinceGcBytes = Math.min(this.#lowestSinceGcBytes, bytes);
    this.#connectionsMax = Math.max(this.#connectionsMax, connections);
    if (++this.#quietChecks < QUIET_CHECKS_MIN) return false;
    const isLate = this.#quietChecks >= QUIET_CHECKS_MAX;
    const grownBytes = bytes - this.#lowestSinceGcBytes;
    // Memory also becomes garbage without any growth, as when a stalled client leaves.
    const unexplainedBytes = isLate ? bytes - this.#lowestBytes - WARM_UP_BYTES : 0;
    // The response that caused the last collection may still have been in flight.
    const survivedBytes = isLate ? 0 : this.#lowestSinceGcBytes - this.#lowestBeforeGcBytes;
    const bytesMin = Math.max(isLate ? GARBAGE_BYTES_MIN : this.#urgentBytes, heapBytes / 2);
    if (isLate) this.#checkConnections(connections);
    if (this.#collectionsDue > 0) this.#collectionsDue--;
    else if (Math.max(grownBytes, unexplainedBytes, survivedBytes) < bytesMin) return false;
    this.#lowestBeforeGcBytes = this.#lowestSinceGcBytes;
    this.#lowestSinceGcBytes = Infinity;
    this.#quietChecks = 0;
    return true;
  }

  /** What connections leave behind is spread over the threads, in each of which it looks like a warm-up. */
  #checkConnections(open: number): void {
    if (this.#connectionsMax - open < Math.max(CLOSED_CONNECTIONS_MIN, open)) return;
    this.#connectionsMax = open;
    this.#collectionsDue = COMPACTING_COLLECTIONS;
  }
}
