import { Histogram } from '../../base/histogram.ts';
import type { LabelledHistogram, Labels } from './labelled-histogram.ts';

interface Outcomes {
  readonly succeeded: Histogram;
  readonly failed: Histogram;
}

export type DurationCounts = readonly (readonly [
  type: string,
  succeeded: Float64Array,
  failed: Float64Array,
])[];

/** Duration histograms by operation type and success. */
export class Durations {
  readonly #boundsS: readonly number[];
  readonly #types = new Map<string, Outcomes>();

  constructor(boundsS: readonly number[]) {
    this.#boundsS = boundsS;
  }

  observe(type: string, isSuccess: boolean, durationMs: number): void {
    const { succeeded, failed } = this.#outcomesOf(type);
    (isSuccess ? succeeded : failed).observe(durationMs / 1000);
  }

  /** Returns and resets the counts, so that another thread can merge them with {@link add}. */
  take(): DurationCounts {
    return [...this.#types].map(([type, { succeeded, failed }]) => [
      type,
      succeeded.take(),
      failed.take(),
    ]);
  }

  add(counts: DurationCounts): void {
    for (const [type, succeeded, failed] of counts) {
      this.#outcomesOf(type).succeeded.add(succeeded);
      this.#outcomesOf(type).failed.add(failed);
    }
  }

  #outcomesOf(type: string): Outcomes {
    let outcomes = this.#types.get(type);
    if (outcomes === undefined) {
      outcomes = { succeeded: new Histogram(this.#boundsS), failed: new Histogram(this.#boundsS) };
      this.#types.set(type, outcomes);
    }
    return outcomes;
  }

  /** The histograms that are not empty, with the labels that `labelsOf` gives them. */
  histograms(labelsOf: (type: string, success: 'true' | 'false') => Labels): LabelledHistogram[] {
    return [...this.#types].flatMap(([type, { succeeded, failed }]) =>
      [
        { labels: labelsOf(type, 'false'), histogram: failed },
        { labels: labelsOf(type, 'true'), histogram: succeeded },
      ].filter(({ histogram }) => histogram.count > 0),
    );
  }
}
