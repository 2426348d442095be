/** Caches the result of an expensive computation for a multiple of the time that it took. */
import type { Clock } from '../../../base/ports/clock.ts';

/** Limits the computation to 1% of the time, however often pages poll. */
const FACTOR = 100;
const KEPT_MS_MAX = 600_000;

export class TimedCache<T> {
  readonly #clock: Clock;
  readonly #compute: () => Promise<T>;
  #entry: { readonly result: Promise<T>; readonly tag: string; untilMs: number } | undefined;

  constructor(clock: Clock, compute: () => Promise<T>) {
    this.#clock = clock;
    this.#compute = compute;
  }

  /** A different `tag` discards a completed result. Failures are not cached. */
  get(tag = ''): Promise<T> {
    const startMs = this.#clock.monotonicMs();
    const { result, tag: cachedTag, untilMs = 0 } = this.#entry ?? {};
    const isValid = untilMs === Infinity || (startMs < untilMs && tag === cachedTag);
    if (result !== undefined && isValid) return result;
    const entry = { result: this.#compute(), tag, untilMs: Infinity };
    entry.result.then(
      () => {
        const nowMs = this.#clock.monotonicMs();
        entry.untilMs = nowMs + Math.min(FACTOR * (nowMs - startMs), KEPT_MS_MAX);
      },
      () => {
        entry.untilMs = 0;
      },
    );
    this.#entry = entry;
    return entry.result;
  }
}
