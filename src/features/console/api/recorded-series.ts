/** Samples metrics for the last hour and the last day, so that charts have data when first opened. */

import { DISK_BOUNDS_S } from '../../../member/meters/disk-meters.ts';
import { deltaQuantile, summedCounts } from '../../../member/meters/histogram-delta.ts';
import { LATENCY_BOUNDS_S } from '../../../member/meters/request-meters.ts';
import type { Member } from '../../../member/runtime/member.ts';
import type { SeriesResponse } from '../../../pb/generated/console.ts';
import type { DiskMeters } from '../../../server/metrics-page/disk-series.ts';
import { residentBytes } from '../../../server/platform/process-facts.ts';

export const SAMPLE_MS = 5000;
const MINUTE_SAMPLES = 60_000 / SAMPLE_MS;

export interface SeriesSources {
  readonly member: Member;
  readonly disk: DiskMeters;
  readonly connections: () => number;
}

/** Returns a metric's value over the `seconds` since the previous call. */
type Reading = (seconds: number) => number;

function rate(total: () => number): Reading {
  let before = total();
  return (seconds) => {
    const delta = total() - before;
    before += delta;
    return delta / seconds;
  };
}

function quantileMs(share: number, bounds: readonly number[], counts: () => number[]): Reading {
  let last = counts();
  return () => {
    const before = last;
    last = counts();
    return 1000 * deltaQuantile(share, bounds, before, last);
  };
}

function readings({ member, disk, connections }: SeriesSources): Record<string, Reading> {
  const { meters, raft } = member;
  const requests = () =>
    summedCounts(meters.requests.durations().map(({ histogram }) => histogram));
  return {
    puts: rate(() => member.store.counters.puts),
    deletes: rate(() => member.store.counters.deletes),
    reads: rate(() => member.store.counters.ranges),
    events: rate(() => member.hub.eventsSent),
    slow: rate(() => meters.applies.slow + meters.ranges.slow),
    p50: quantileMs(0.5, LATENCY_BOUNDS_S, requests),
    p99: quantileMs(0.99, LATENCY_BOUNDS_S, requests),
    sync: quantileMs(0.99, DISK_BOUNDS_S, () => disk.wal.syncSeconds.cumulativeCounts()),
    commit: quantileMs(0.99, DISK_BOUNDS_S, () => disk.backend.commitSeconds.cumulativeCounts()),
    size: () => member.size.totalBytes,
    inUse: () => member.size.inUseBytes,
    memory: () => residentBytes() ?? Number.NaN,
    connections,
    watchers: () => member.hub.counts().watchers,
    pending: () => member.writes.pending,
    elections: () => raft.leaderChanges,
    spare: () => member.health.spareVoters,
  };
}

/** A sliding window of samples of all metrics, at one sampling interval. */
class Track {
  readonly #stepMs: number;
  readonly #length: number;
  readonly #measures: { name: string; read: Reading; values: Float32Array }[];
  #count = 0;
  #endMs: number;

  constructor(sources: SeriesSources, stepMs: number, length: number) {
    this.#stepMs = stepMs;
    this.#length = length;
    this.#endMs = sources.member.clock.wallMs();
    this.#measures = Object.entries(readings(sources)).map(([name, read]) => ({
      name,
      read,
      values: new Float32Array(length),
    }));
  }

  sample(nowMs: number): void {
    const seconds = Math.max(nowMs - this.#endMs, this.#stepMs / 2) / 1000;
    // Samples that a stalled process missed become gaps, so that older ones keep their times.
    const steps = Math.min(Math.max(1, Math.round((1000 * seconds) / this.#stepMs)), this.#length);
    for (const { read, values } of this.#measures)
      values.copyWithin(0, steps).fill(Number.NaN, -steps)[this.#length - 1] = read(seconds);
    this.#count = Math.min(this.#count + steps, this.#length);
    this.#endMs = nowMs;
  }

  get response(): SeriesResponse {
    const offset = 4 * (this.#length - this.#count);
    const measures = this.#measures.map(({ name, values }) => ({
      name,
      values: new Uint8Array(values.buffer, offset),
    }));
    return { endMs: this.#endMs, stepMs: this.#stepMs, measures };
  }
}

export class RecordedSeries {
  readonly #hour: Track;
  readonly #day: Track;
  #samples = 0;

  constructor(sources: SeriesSources) {
    this.#hour = new Track(sources, SAMPLE_MS, 60 * MINUTE_SAMPLES);
    this.#day = new Track(sources, 60_000, 24 * 60);
  }

  /** To be called every {@link SAMPLE_MS}. */
  sample(nowMs: number): void {
    this.#hour.sample(nowMs);
    if (++this.#samples % MINUTE_SAMPLES === 0) this.#day.sample(nowMs);
  }

  of(isDay: boolean): SeriesResponse {
    return (isDay ? this.#day : this.#hour).response;
  }
}
