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
/** The reported rate is the average over this time. */
const WINDOW_MS = 10_000;

export class TokenBucket {
  readonly perSecond: number;
  /** The tokens that admitted reads are expected to spend. They count as spent meanwhile. */
  expected = 0;
  /** When the bucket is full again. Storing a time instead of a count (as in GCRA) needs no refill step. */
  #paidMs = -Infinity;
  readonly #guarantee = { sinceMs: -Infinity, tokens: 0 };
  readonly #window = { number: 0, spent: 0, previous: 0 };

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
    this.#windowAt(nowMs).spent += tokens;
  }

  /** The tokens that work which can wait may take now, with {@link spendSpare}. */
  spare(nowMs: number): number {
    const guarantee = this.#guarantee;
    if (nowMs >= guarantee.sinceMs + BURST_MS && this.waitMs(nowMs) < BURST_MS) {
      guarantee.sinceMs = nowMs;
      guarantee.tokens = (GUARANTEED_MS * this.perSecond) / 1000;
    }
    const freeMs = BURST_MS - RESERVED_MS - Math.max(0, this.#paidMs - nowMs);
    return Math.max(0, guarantee.tokens, (freeMs * this.perSecond) / 1000);
  }

  spendSpare(nowMs: number, tokens: number): void {
    this.#guarantee.tokens -= tokens;
    this.spend(nowMs, tokens);
  }

  /** The tokens spent per second, lately. */
  rate(nowMs: number): number {
    const { number, spent, previous } = this.#windowAt(nowMs);
    return (1000 * (spent + previous * (number + 1 - nowMs / WINDOW_MS))) / WINDOW_MS;
  }

  #windowAt(nowMs: number): { readonly number: number; spent: number; readonly previous: number } {
    const window = this.#window;
    const number = Math.floor(nowMs / WINDOW_MS);
    if (number !== window.number) {
      window.previous = number === window.number + 1 ? window.spent : 0;
      window.number = number;
      window.spent = 0;
    }
    return window;
  }
}
