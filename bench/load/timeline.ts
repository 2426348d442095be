/** The requests of an open-loop load one by one, for results that depend on when they happened. */
import { type PaceFigures, Stretch } from './stretch.ts';

export interface Sample {
  readonly dueAtMs: number;
  readonly latencyMs: number;
  readonly isWrite: boolean;
  /** Undefined if the request succeeded. */
  readonly error?: string | undefined;
}

export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface TimelineFigures extends PaceFigures {
  /** The longest time without any successful response, and its start. */
  readonly pauseMs: number;
  readonly pauseAtMs: number;
}

/** The same samples, with `originMs` as time 0. */
export function relativeTo(originMs: number, samples: readonly Sample[]): Sample[] {
  return samples.map((sample) => ({ ...sample, dueAtMs: sample.dueAtMs - originMs }));
}

/** Extends `interval` over the whole life of every request that was in flight during it. */
export function withBacklog(interval: Interval, samples: readonly Sample[]): Interval {
  let { fromMs, toMs } = interval;
  for (const sample of samples) {
    if (sample.dueAtMs > interval.toMs || completedAtMs(sample) < interval.fromMs) continue;
    fromMs = Math.min(fromMs, sample.dueAtMs);
    toMs = Math.max(toMs, completedAtMs(sample));
  }
  return { fromMs, toMs };
}

/** Of the requests that were due in `intervals`, and the pauses within them. Undefined if none was due. */
export function timelineFigures(
  samples: readonly Sample[],
  intervals: readonly Interval[],
): TimelineFigures | undefined {
  const successes = samples.filter(({ error }) => error === undefined).map(completedAtMs);
  successes.sort((a, b) => a - b);
  const stretch = new Stretch();
  let longest = { pauseMs: 0, pauseAtMs: 0 };
  for (const { fromMs, toMs } of intervals) {
    const isInside = (atMs: number): boolean => atMs >= fromMs && atMs < toMs;
    for (const { dueAtMs, latencyMs, error } of samples) {
      if (isInside(dueAtMs)) stretch.record(latencyMs, error !== undefined);
    }
    let pauseAtMs = fromMs;
    for (const atMs of [...successes.filter(isInside), toMs]) {
      if (atMs - pauseAtMs > longest.pauseMs) longest = { pauseMs: atMs - pauseAtMs, pauseAtMs };
      pauseAtMs = atMs;
    }
  }
  return stretch.answered === 0 ? undefined : { ...stretch.figures, ...longest };
}

/** True if `count` writes and `count` reads that were due from `sinceMs` on have succeeded. */
export function isFlowing(samples: readonly Sample[], sinceMs: number, count: number): boolean {
  const served = samples.filter(({ dueAtMs, error }) => dueAtMs >= sinceMs && error === undefined);
  const writes = served.filter(({ isWrite }) => isWrite).length;
  return writes >= count && served.length - writes >= count;
}

export function failuresOf(samples: readonly Sample[]): Sample[] {
  return samples.filter(({ error }) => error !== undefined);
}

function completedAtMs({ dueAtMs, latencyMs }: Sample): number {
  return dueAtMs + latencyMs;
}
