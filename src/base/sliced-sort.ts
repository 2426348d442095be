/** A stable merge sort that gives its caller a chance to yield, for results of any length. */
import type { Steps } from './steps.ts';

/** Items sorted or merged between two steps: about a millisecond. */
export const SORT_SLICE_ITEMS_MAX = 4096;

/** A sort order: `of` extracts an item's key, once per item, and `compare` orders the keys. */
export interface SortKey<T, K> {
  readonly of: (item: T) => K;
  readonly compare: (a: K, b: K) => number;
}

/** Sorts `items`, yielding after each slice of work. Input that fits one slice never yields. */
export function* sortInSlices<T, K>(items: readonly T[], by: SortKey<T, K>): Steps<T[]> {
  const { length } = items;
  // Sorts indexes, alternating between two typed arrays, so a long sort creates little garbage.
  let [order, spare] = [new Uint32Array(length), new Uint32Array(length)];
  const keys: K[] = [];
  const compare = (a: number, b: number): number => by.compare(keys[a] as K, keys[b] as K);
  for (let from = 0; from < length; from += SORT_SLICE_ITEMS_MAX) {
    if (from > 0) yield;
    const slice = items.slice(from, from + SORT_SLICE_ITEMS_MAX);
    const positions = slice.map((item) => keys.push(by.of(item)) - 1);
    order.set(positions.sort(compare), from);
  }
  for (let width = SORT_SLICE_ITEMS_MAX; width < length; width *= 2) {
    for (let from = 0; from < length; from += 2 * width) {
      const left = order.subarray(from, from + width);
      const right = order.subarray(from + width, from + 2 * width);
      yield* merge(left, right, spare.subarray(from), compare);
    }
    [order, spare] = [spare, order];
  }
  return yield* mapInSlices(order, (position) => items[position] as T);
}

/** The first `count` items in sorted order. A small `count` costs about one comparison per item. */
export function* firstInSlices<T, K>(
  items: readonly T[],
  count: number,
  by: SortKey<T, K>,
): Steps<T[]> {
  if (count > SORT_SLICE_ITEMS_MAX) return (yield* sortInSlices(items, by)).slice(0, count);
  const best: { item: T; key: K }[] = [];
  const trim = (): void => void best.sort((a, b) => by.compare(a.key, b.key)).splice(count);
  let last: { key: K } | undefined;
  for (const [at, item] of items.entries()) {
    if (at > 0 && at % SORT_SLICE_ITEMS_MAX === 0) yield;
    const key = by.of(item);
    if (last !== undefined && by.compare(key, last.key) >= 0) continue;
    if (best.push({ item, key }) < 2 * count) continue;
    trim();
    last = best.at(-1);
  }
  trim();
  return best.map(({ item }) => item);
}

/** A `map` that yields: a million objects in sorted order cost too many cache misses for a turn. */
export function* mapInSlices<T, U>(items: ArrayLike<T>, convert: (item: T) => U): Steps<U[]> {
  const converted: U[] = [];
  for (let at = 0; at < items.length; at++) {
    if (at > 0 && at % SORT_SLICE_ITEMS_MAX === 0) yield;
    converted.push(convert(items[at] as T));
  }
  return converted;
}

function* merge(
  left: Uint32Array,
  right: Uint32Array,
  merged: Uint32Array,
  compare: (a: number, b: number) => number,
): Steps {
  let l = 0;
  let r = 0;
  while (l < left.length && r < right.length) {
    const at = l + r;
    if (at % SORT_SLICE_ITEMS_MAX === 0) yield;
    // On a tie the left one goes first: that keeps the sort stable.
    const isLeft = compare(left[l] as number, right[r] as number) <= 0;
    merged[at] = (isLeft ? left[l++] : right[r++]) as number;
  }
  merged.set(l < left.length ? left.subarray(l) : right.subarray(r), l + r);
}
