/** Types and constructors for metrics whose values are read at scrape time. */
import type { Histogram } from '../../base/histogram.ts';
import type { LabelledHistogram, Labels } from '../../member/meters/labelled-histogram.ts';

/** One labelled value of a metric. */
export interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

interface SeriesName {
  readonly name: string;
  readonly help: string;
}

export interface NumberSeries extends SeriesName {
  readonly type: 'counter' | 'gauge';
  /** The current values. A series without any is not shown. */
  read(): readonly Sample[];
}

export interface HistogramSeries extends SeriesName {
  readonly type: 'histogram';
  read(): readonly LabelledHistogram[];
}

/** Quantiles of the recent observations, and the sum and count of all observations. */
export interface Summary {
  readonly quantiles: readonly (readonly [share: number, value: number])[];
  readonly sum: number;
  readonly count: number;
}

export interface SummarySeries extends SeriesName {
  readonly type: 'summary';
  read(): Summary | undefined;
}

export type Series = NumberSeries | HistogramSeries | SummarySeries;

/** Series that are refreshed together. */
export interface SeriesGroup {
  readonly series: readonly Series[];
  /** Called before each scrape, to fetch values that are expensive to read. */
  refresh?(): void | Promise<void>;
}

const NO_LABELS: Labels = {};

/** A counter without labels; `read` returns undefined while it has no value. */
export function counter(name: string, help: string, read: () => number | undefined): NumberSeries {
  return { type: 'counter', name, help, read: () => single(read()) };
}

/** A gauge without labels, for a value that can also fall; `read` as for {@link counter}. */
export function gauge(name: string, help: string, read: () => number | undefined): NumberSeries {
  return { ...counter(name, help, read), type: 'gauge' };
}

/**
 * A gauge whose value is always 1, and whose label holds the information: `version="3.7.1"`. It is
 * not shown while the label is undefined.
 */
export function infoGauge(
  name: string,
  help: string,
  label: readonly [name: string, read: () => string | undefined],
): NumberSeries {
  const [labelName, readLabel] = label;
  const read = (): readonly Sample[] => {
    const text = readLabel();
    return text === undefined ? [] : [{ labels: { [labelName]: text }, value: 1 }];
  };
  return { type: 'gauge', name, help, read };
}

/** A histogram without labels. */
export function histogram(name: string, help: string, observed: Histogram): HistogramSeries {
  const read = (): LabelledHistogram[] => [{ labels: NO_LABELS, histogram: observed }];
  return { type: 'histogram', name, help, read };
}

function single(value: number | undefined): readonly Sample[] {
  return value === undefined ? [] : [{ labels: NO_LABELS, value }];
}

/** A counter with one series for each key of `counts`; none while that is undefined. */
export function counterByLabel(
  name: string,
  help: string,
  label: string,
  counts: () => Readonly<Record<string, number>> | undefined,
): NumberSeries {
  const read = () =>
    Object.entries(counts() ?? {}).map(([text, value]) => ({ labels: { [label]: text }, value }));
  return { type: 'counter', name, help, read };
}
