import type { Histogram } from '../../base/histogram.ts';

/** Prometheus labels, such as `{ op: 'Put', success: 'true' }`. */
export type Labels = Readonly<Record<string, string>>;

export interface LabelledHistogram {
  readonly labels: Labels;
  readonly histogram: Histogram;
}
