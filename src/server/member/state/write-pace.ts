/** Tells early that a file will not be complete by its deadline, from how fast it grows. */

/** Samples before a decision: the first writes run code that is not compiled yet. */
const GROWTHS_MIN = 3;
/** How much faster than its best interval so far the rest may go. In doubt, the write continues. */
const SPEEDUP = 1.25;

export class WritePace {
  readonly #totalBytes: number;
  readonly #deadlineMs: number;
  #last = { bytes: 0, ms: 0 };
  #growths = 0;
  #bestBytesPerMs = 0;

  constructor(totalBytes: number, msMax: number, nowMs: number) {
    this.#totalBytes = totalBytes;
    this.#deadlineMs = nowMs + msMax;
  }

  /** To be called at regular intervals. */
  isHopeless(writtenBytes: number, nowMs: number): boolean {
    const { bytes, ms } = this.#last;
    this.#last = { bytes: writtenBytes, ms: nowMs };
    // A file that does not grow is waiting for one sync, which says nothing about the rest.
    if (bytes === 0 || writtenBytes <= bytes) return false;
    this.#bestBytesPerMs = Math.max(this.#bestBytesPerMs, (writtenBytes - bytes) / (nowMs - ms));
    if (++this.#growths < GROWTHS_MIN) return false;
    const reachableBytes = SPEEDUP * this.#bestBytesPerMs * (this.#deadlineMs - nowMs);
    return writtenBytes + reachableBytes < this.#totalBytes;
  }
}
