/** Quantiles of what histograms have gained since an earlier look. */
import type { Histogram } from '../../base/histogram.ts';

/** The cumulative counts of histograms that have the same bounds, added up. */
export function summedCounts(histograms: readonly Histogram[]): number[] {
  return histograms.reduce<number[]>(
    (sums, histogram) => histogram.cumulativeCounts().map((count, at) => count + (sums[at] ?? 0)),
    [],
  );
}

/** Interpolated within its bucket, as Prometheus does it; 0 if nothing was observed in between. */
export function deltaQuantile(
  share: number,
  bounds: readonly number[],
  before: readonly number[],
  now: readonly number[],
): number {
  const gained = now.map((count, at) => count - (before[at] ?? 0));
  const rank = share * (gained.at(-1) ?? 0);
  if (rank === 0) return 0;
  const at = gained.findIndex((count) => count >= rank);
  const [low = 0, below = 0, upTo = 0] = [bounds[at - 1], gained[at - 1], gained[at]];
  return low + (((bounds[at] ?? low) - low) * (rank - below)) / (upTo - below);
}
