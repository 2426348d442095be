/** What a caller may still use under one rule. It may go into debt, since the size of an answer is known late. */
import type { LimitRule, Measure } from '../../config/limits-file.ts';

/** Time for which what was not used is kept. */
const BURST_MS = 1000;

export interface Excess {
  readonly measure: Measure;
  readonly perSecond: number;
  readonly waitMs: number;
}

export class TokenBucket {
  readonly rule: LimitRule;
  /** The time by which all that was used is paid for. */
  readonly #paidMs: Record<Measure, number> = { requests: 0, bytes: 0, 'range-keys': 0 };

  constructor(rule: LimitRule) {
    this.rule = rule;
  }

  /** The debt that takes longest to pay. One of ranges holds up ranges alone. */
  excess(nowMs: number, isRange: boolean): Excess | undefined {
    let worst: Excess | undefined;
    for (const { measure, perSecond } of this.rule.rates) {
      const waitMs = this.#paidMs[measure] - BURST_MS - nowMs;
      if (waitMs >= (worst?.waitMs ?? 0) && (isRange || measure !== 'range-keys'))
        worst = { measure, perSecond, waitMs };
    }
    return worst;
  }

  spend(nowMs: number, amountOf: (measure: Measure) => number): void {
    for (const { measure, perSecond } of this.rule.rates) {
      this.#paidMs[measure] =
        Math.max(this.#paidMs[measure], nowMs) + (1000 * amountOf(measure)) / perSecond;
    }
  }
}
