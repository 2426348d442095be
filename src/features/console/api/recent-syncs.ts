/** The recent latency of WAL fsyncs, and whether it is the disk's. */
import type { RunningClock } from '../../../base/running-time.ts';
import { DISK_BOUNDS_S } from '../../../member/meters/disk-meters.ts';
import { deltaQuantile } from '../../../member/meters/histogram-delta.ts';
import type { MemberFacts } from '../../../pb/generated/console.ts';

/** While a console keeps polling, the facts cover the last one to two of these periods. */
const PERIOD_MS = 60_000;

interface Reading {
  readonly counts: readonly number[];
  readonly atMs: number;
}

export class RecentSyncs {
  #older: Reading = { counts: [], atMs: -Infinity };
  #newer = this.#older;

  /** `counts` are the cumulative counts of the fsync histogram. */
  facts(
    counts: readonly number[],
    clock: RunningClock,
  ): Pick<MemberFacts, 'syncP99Us' | 'isStarved'> {
    const atMs = clock.monotonicMs();
    if (atMs >= this.#newer.atMs + PERIOD_MS)
      [this.#older, this.#newer] = [this.#newer, { counts, atMs }];
    const older = this.#older;
    const p99S = deltaQuantile(0.99, DISK_BOUNDS_S, older.counts, counts);
    const countUpTo = (at: number): number => (counts[at] ?? 0) - (older.counts[at] ?? 0);
    // The fsyncs in the bucket of the p99, or above it.
    const slow =
      countUpTo(counts.length - 1) -
      countUpTo(DISK_BOUNDS_S.findLastIndex((bound) => bound < p99S));
    return {
      syncP99Us: Math.round(1e6 * p99S),
      // The p99 is interpolated, and can be twice the real duration.
      isStarved: clock.pausedMsSince(older.atMs) > (1000 * p99S * slow) / 2,
    };
  }
}
