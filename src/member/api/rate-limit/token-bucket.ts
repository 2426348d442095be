/**
 * The token bucket of one caller under one rule. It can go into debt, because the size of a
 * response is known only after the call was admitted: a large call passes, and later ones are
 * rejected until the debt is paid off.
 */
import type { LimitRule, Measure } from '../../config/limits-file.ts';

/** The bucket's capacity, as the time that it takes to fill. */
const BURST_MS = 1000;

/** A rate that is exceeded, and the time until calls are admitted again. */
export interface Excess {
  readonly measure: Measure;
  readonly perSecond: number;
  readonly waitMs: number;
}

export class TokenBucket {
  readonly rule: LimitRule;
  /**
   * For each measure, the time at which the bucket is full again. Storing a time instead of a token
   * count (as in GCRA) needs no refill step.
   */
  readonly #paidMs: Record<Measure, number> = { requests: 0, bytes: 0, 'range-keys': 0 };

  constructor(rule: LimitRule) {
    this.rule = rule;
  }

  /**
   * The exceeded rate with the longest wait; undefined if the call may pass. A debt in `range-keys`
   * blocks only calls that name a range.
   */
  excess(nowMs: number, isRange: boolean): Excess | undefined {
    let worst: Excess | undefined;
    for (const { measure, perSecond } of this.rule.rates) {
      const waitMs = this.#paidMs[measure] - BURST_MS - nowMs;
      if (waitMs >= (worst?.waitMs ?? 0) && (isRange || measure !== 'range-keys'))
        worst = { measure, perSecond, waitMs };
    }
    return worst;
  }

  /** Takes tokens for each rate of the rule, whether or not there are enough. */
  spend(nowMs: number, amountOf: (measure: Measure) => number): void {
    for (const { measure, perSecond } of this.rule.rates) {
      this.#paidMs[measure] =
        Math.max(this.#paidMs[measure], nowMs) + (1000 * amountOf(measure)) / perSecond;
    }
  }
}
