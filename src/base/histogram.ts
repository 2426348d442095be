/** A minimal Prometheus-style histogram. An observation costs a short search and two additions. */
import { assert } from './assert.ts';

export class Histogram {
  /** Inclusive upper bounds of the buckets, ascending. The `+Inf` bucket is implicit. */
  readonly bounds: readonly number[];
  /** Layout: the count of each bucket, the count of the `+Inf` bucket, the sum of all values. */
  readonly #cells: Float64Array;

  /**
   * `cells` is the backing storage, of length {@link cellsFor}. With shared memory, one thread can
   * read another's observations.
   */
  constructor(
    bounds: readonly number[],
    cells: Float64Array = new Float64Array(Histogram.cellsFor(bounds)),
  ) {
    assert(
      cells.length === Histogram.cellsFor(bounds),
      'histogram: the number of cells must match the bounds',
    );
    assert(isAscending(bounds), 'histogram: the bounds must ascend');
    this.bounds = bounds;
    this.#cells = cells;
  }

  static cellsFor(bounds: readonly number[]): number {
    return bounds.length + 2;
  }

  /** Records `times` observations of `value`. */
  observe(value: number, times = 1): void {
    const { bounds } = this;
    const cells = this.#cells;
    // A linear search from the lowest bucket is fast, because most values are small.
    let bucket = 0;
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket++;
    cells[bucket] = (cells[bucket] as number) + times;
    cells[bounds.length + 1] = (cells[bounds.length + 1] as number) + value * times;
  }

  /** Resets the histogram and returns its old cells, to {@link add} to one with equal bounds. */
  take(): Float64Array {
    const cells = this.#cells.slice();
    this.#cells.fill(0);
    return cells;
  }

  add(cells: Float64Array): void {
    for (const [at, value] of cells.entries())
      this.#cells[at] = (this.#cells[at] as number) + value;
  }

  /** The number of observations at or below each bound, followed by the total. */
  cumulativeCounts(): number[] {
    let total = 0;
    return Array.from(this.#cells.subarray(0, -1), (count) => (total += count));
  }

  get sum(): number {
    return this.#cells[this.bounds.length + 1] as number;
  }

  get count(): number {
    return this.cumulativeCounts()[this.bounds.length] as number;
  }
}

/** `count` bounds from `start` on, each `factor` times the one before. */
export function exponentialBounds(start: number, factor: number, count: number): number[] {
  const bounds: number[] = [];
  // Multiplied step by step, as Go's client does it: a power would round differently.
  for (let bound = start; bounds.length < count; bound *= factor) bounds.push(bound);
  return bounds;
}

function isAscending(bounds: readonly number[]): boolean {
  return bounds.every((bound, i) => i === 0 || bound > (bounds[i - 1] as number));
}
