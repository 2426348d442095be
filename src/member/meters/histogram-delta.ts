/** Quantiles of the observations that a histogram received between two readings. */
import type { Histogram } from '../../base/histogram.ts';

/** Adds up the cumulative bucket counts of histograms that have the same bounds. */
export function summedCounts(histograms: readonly Histogram[]): number[] {
  return histograms.reduce<number[]>(
    (sums, histogram) => histogram.cumulativeCounts().map((count, at) => count + (sums[at] ?? 0)),
    [],
  );
}

/**
 * The `quantile` (0 to 1) of the observations between the cumulative counts `before` and `now`; 0
 * if there were none. Interpolates linearly within a bucket, like Prometheus's
 * `histogram_quantile`.
 */
export function deltaQuantile(
  quantile: number,
  bounds: readonly number[],
  before: readonly number[],
  now: readonly number[],
): number {
  const deltas = now.map((count, at) => count - (before[at] ?? 0));
  const rank = quantile * (deltas.at(-1) ?? 0);
  if (rank === 0) return 0;
  const at = deltas.findIndex((count) => count >= rank);
  const [low = 0, below = 0, upTo = 0] = [bounds[at - 1], deltas[at - 1], deltas[at]];
  return low + (((bounds[at] ?? low) - low) * (rank - below)) / (upTo - below);
}
