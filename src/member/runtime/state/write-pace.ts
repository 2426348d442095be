/** Predicts that a file will not be complete by its deadline. In doubt, the write continues. */

export const PACE_CHECK_MS = 50;

/** 4 GB/s: far more than one thread reads, verifies, writes and syncs. */
const BYTES_PER_MS_MAX = 4e6;

/**
 * A rule for predicting the remaining write time from the best throughput so far. Rules that decide
 * earlier have wider margins.
 */
interface Rule {
  /** Checks per sampling interval. A short interval has no fsync, so overestimates throughput. */
  readonly checks: number;
  /** Intervals with progress needed for a decision, since the first writes precede JIT warm-up. */
  readonly growthsMin: number;
  /** The margin: how much faster than the best interval the remaining write is assumed to be. */
  readonly speedup: number;
}

const RULES: readonly Rule[] = [
  { checks: 1, growthsMin: 4, speedup: 2 },
  { checks: 1, growthsMin: 8, speedup: 1.5 },
  { checks: 4, growthsMin: 3, speedup: 1.25 },
];

/** Whether writing `totalBytes` would exceed `msMax` even at {@link BYTES_PER_MS_MAX}. */
export function isTooLarge(totalBytes: number, msMax: number): boolean {
  return totalBytes > BYTES_PER_MS_MAX * msMax;
}

export class WritePace {
  readonly #totalBytes: number;
  readonly #deadlineMs: number;
  readonly #estimates = RULES.map((rule) => new PaceEstimate(rule));

  constructor(totalBytes: number, msMax: number, nowMs: number) {
    this.#totalBytes = totalBytes;
    this.#deadlineMs = nowMs + msMax;
  }

  /** Whether the write will miss its deadline. Must be called every {@link PACE_CHECK_MS}. */
  willMissDeadline(writtenBytes: number, nowMs: number): boolean {
    if (writtenBytes === 0) return false;
    const paces = this.#estimates.map((estimate) => estimate.update(writtenBytes, nowMs));
    return writtenBytes + Math.min(...paces) * (this.#deadlineMs - nowMs) < this.#totalBytes;
  }
}

class PaceEstimate {
  readonly #rule: Rule;
  #checks = 0;
  #last: { readonly bytes: number; readonly ms: number } | undefined;
  #growths = 0;
  #bestBytesPerMs = 0;

  constructor(rule: Rule) {
    this.#rule = rule;
  }

  /** Returns the most bytes per millisecond to expect; infinite if this check cannot decide. */
  update(bytes: number, ms: number): number {
    const { checks, growthsMin, speedup } = this.#rule;
    if (this.#checks++ % checks !== 0) return Infinity;
    const last = this.#last;
    this.#last = { bytes, ms };
    // A file that does not grow is waiting for one sync, which says nothing about the rest.
    if (last === undefined || bytes <= last.bytes) return Infinity;
    this.#bestBytesPerMs = Math.max(this.#bestBytesPerMs, (bytes - last.bytes) / (ms - last.ms));
    return ++this.#growths < growthsMin ? Infinity : speedup * this.#bestBytesPerMs;
  }
}
