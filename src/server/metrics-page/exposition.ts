/**
 * Renders the Prometheus text format, version 0.0.4. Rendering blocks requests, and a general
 * library takes several times as long for the page's 2,000 lines.
 */
import type { Labels } from '../../member/meters/labelled-histogram.ts';
import type { HistogramSeries, NumberSeries, Series, SummarySeries } from './series.ts';

/** The text for all series that have a value now, in the given order. */
export function expositionOf(all: readonly Series[]): string {
  return all.map(familyOf).join('');
}

/** Renders one metric family. As in etcd, a family without samples is omitted. */
function familyOf(series: Series): string {
  const { name, help, type } = series;
  const samples = linesOf(series);
  return samples === '' ? '' : `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${samples}`;
}

function linesOf(series: Series): string {
  switch (series.type) {
    case 'histogram':
      return histogramLines(series);
    case 'summary':
      return summaryLines(series);
    default:
      return numberLines(series);
  }
}

function summaryLines(series: SummarySeries): string {
  const { name } = series;
  const summary = series.read();
  if (summary === undefined) return '';
  const quantiles = summary.quantiles.map(
    ([quantile, value]) => `${name}{quantile="${quantile}"} ${numberText(value)}\n`,
  );
  const { sum, count } = summary;
  return `${quantiles.join('')}${name}_sum ${numberText(sum)}\n${name}_count ${count}\n`;
}

function numberLines(series: NumberSeries): string {
  let lines = '';
  for (const { labels, value } of series.read()) {
    const pairs = pairsOf(labels);
    lines += `${series.name}${pairs === '' ? '' : `{${pairs}}`} ${numberText(value)}\n`;
  }
  return lines;
}

function histogramLines(series: HistogramSeries): string {
  const { name } = series;
  let lines = '';
  for (const { labels, histogram } of series.read()) {
    const pairs = pairsOf(labels);
    const labelPrefix = pairs === '' ? '' : `${pairs},`;
    const counts = histogram.cumulativeCounts();
    const all = counts.at(-1) as number;
    for (const [at, bound] of histogram.bounds.entries()) {
      lines += `${name}_bucket{${labelPrefix}le="${boundText(bound)}"} ${counts[at]}\n`;
    }
    const labelSet = pairs === '' ? '' : `{${pairs}}`;
    lines +=
      `${name}_bucket{${labelPrefix}le="+Inf"} ${all}\n` +
      `${name}_sum${labelSet} ${numberText(histogram.sum)}\n${name}_count${labelSet} ${all}\n`;
  }
  return lines;
}

function pairsOf(labels: Labels): string {
  let pairs = '';
  for (const name in labels) {
    pairs += `${pairs === '' ? '' : ','}${name}="${escapeLabelValue(labels[name] as string)}"`;
  }
  return pairs;
}

function escapeLabelValue(value: string): string {
  if (!/[\\"\n]/.test(value)) return value;
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function numberText(value: number): string {
  if (Number.isFinite(value) || Number.isNaN(value)) return String(value);
  return value > 0 ? '+Inf' : '-Inf';
}

/**
 * A bucket's bound as Go prints a float, for example `1.048576e+06`. Bounds are label values, which
 * queries compare as text.
 */
function boundText(value: number): string {
  if (value >= 1e-4 && value < 1e6) return String(value);
  const [digits = '', exponent = '0'] = value.toExponential().split('e');
  const power = Number(exponent);
  const sign = power < 0 ? '-' : '+';
  return `${digits}e${sign}${String(Math.abs(power)).padStart(2, '0')}`;
}
