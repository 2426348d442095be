/**
 * One rate of one caller under one rule. The bucket can go into debt, because the size of a
 * response is known only after the call was admitted: a large call passes, and later ones are
 * rejected until the debt is paid off.
 */

/** The bucket's capacity, as the time that it takes to fill. */
const BURST_MS = 1000;
/** Work that can wait leaves this much in the bucket, so that it causes no rejection. */
const RESERVED_MS = BURST_MS / 2;
/** It still gets this much in each `BURST_MS` while requests use up the whole rate. */
const GUARANTEED_MS = BURST_MS / 4;
/** Its last piece may take this much of the reserve. */
const OVERDRAFT_MS = RESERVED_MS / 2;
/** The reported rate is the average over this time. */
const WINDOW_MS = 10_000;

export class TokenBucket {
  readonly perSecond: number;
  /** The tokens that admitted reads are expected to spend. They count as spent meanwhile. */
  expected = 0;
  /** When the bucket is full again. Storing a time instead of a count (as in GCRA) needs no refill step. */
  #paidMs = -Infinity;
  #guaranteedSinceMs = -Infinity;
  #guaranteed = 0;
  /** Nothing is spare before this time, after one piece of work has needed more than there was. */
  #spareFromMs = -Infinity;
  /** The number of the current window, and the tokens spent in it and in the previous one. */
  #window = 0;
  #spent = 0;
  #spentBefore = 0;

  constructor(perSecond: number) {
    this.perSecond = perSecond;
  }

  /** The time until calls are admitted again; negative while they are. */
  waitMs(nowMs: number): number {
    const expectedMs = (1000 * this.expected) / this.perSecond;
    return Math.max(this.#paidMs, nowMs) + expectedMs - BURST_MS - nowMs;
  }

  /** Takes tokens, whether or not there are enough. */
  spend(nowMs: number, tokens: number): void {
    this.#paidMs = Math.max(this.#paidMs, nowMs) + (1000 * tokens) / this.perSecond;
    this.#advanceWindow(nowMs);
    this.#spent += tokens;
  }

  /** The tokens that work which can wait may take now, with {@link spendSpare}. */
  spare(nowMs: number): number {
    if (nowMs < this.#spareFromMs) return 0;
    if (nowMs >= this.#guaranteedSinceMs + BURST_MS && this.waitMs(nowMs) < BURST_MS) {
      this.#guaranteedSinceMs = nowMs;
      this.#guaranteed = (GUARANTEED_MS * this.perSecond) / 1000;
    }
    const freeMs = BURST_MS - RESERVED_MS - Math.max(0, this.#paidMs - nowMs);
    return Math.max(0, this.#guaranteed, (freeMs * this.perSecond) / 1000);
  }

  /** What exceeds the overdraft delays only further such work: as a debt, it would reject requests. */
  spendSpare(nowMs: number, tokens: number): void {
    const spare = this.spare(nowMs);
    // The events of one revision are all delivered, and must not each take an overdraft.
    const taken = spare > 0 ? Math.min(tokens, spare + (OVERDRAFT_MS * this.perSecond) / 1000) : 0;
    this.#guaranteed -= taken;
    this.spend(nowMs, taken);
    this.#spent += tokens - taken;
    if (taken < tokens)
      this.#spareFromMs =
        Math.max(this.#spareFromMs, this.#paidMs) + (1000 * (tokens - taken)) / this.perSecond;
  }

  /** The tokens spent per second, lately. */
  rate(nowMs: number): number {
    this.#advanceWindow(nowMs);
    const overlap = this.#window + 1 - nowMs / WINDOW_MS;
    return (1000 * (this.#spent + overlap * this.#spentBefore)) / WINDOW_MS;
  }

  #advanceWindow(nowMs: number): void {
    const window = Math.floor(nowMs / WINDOW_MS);
    if (window === this.#window) return;
    this.#spentBefore = window === this.#window + 1 ? this.#spent : 0;
    this.#spent = 0;
    this.#window = window;
  }
}
