/** Finds the values whose prefixes concern a key or a range, by binary search. */
import { compareBytes, matchLength } from './bytes.ts';

interface Entry<Value> {
  readonly prefix: Uint8Array;
  readonly value: Value;
  /** The last earlier entry whose prefix this one begins with. */
  readonly parent: Entry<Value> | undefined;
  /** The values of its ancestors, and its own. */
  readonly covering: readonly Value[];
}

const NONE: readonly never[] = [];

export class PrefixMap<Value> {
  readonly #entries: Entry<Value>[] = [];

  /** Several values may have the same prefix. */
  constructor(values: readonly Value[], prefixOf: (value: Value) => Uint8Array) {
    for (const value of values.toSorted((a, b) => compareBytes(prefixOf(a), prefixOf(b)))) {
      const prefix = prefixOf(value);
      const parent = longestPrefixOf(prefix, this.#entries.at(-1));
      this.#entries.push({ prefix, value, parent, covering: [...(parent?.covering ?? []), value] });
    }
  }

  get size(): number {
    return this.#entries.length;
  }

  /** The values of the prefixes that `key` begins with. Allocates nothing. */
  covering(key: Uint8Array): readonly Value[] {
    const count = this.#countUpTo(key);
    return count === 0 ? NONE : (longestPrefixOf(key, this.#entries[count - 1])?.covering ?? NONE);
  }

  /** The values of the prefixes that a key in `[start, end)` can begin with. No `end`: unbounded. */
  overlapping(start: Uint8Array, end: Uint8Array | undefined): Value[] {
    const values = [...this.covering(start)];
    for (let at = this.#countUpTo(start); at < this.#entries.length; at++) {
      const { prefix, value } = this.#entries[at] as Entry<Value>;
      if (end !== undefined && compareBytes(prefix, end) >= 0) break;
      values.push(value);
    }
    return values;
  }

  /** The number of prefixes that sort at or before `key`. */
  #countUpTo(key: Uint8Array): number {
    let low = 0;
    for (let high = this.#entries.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (compareBytes((this.#entries[middle] as Entry<Value>).prefix, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Every prefix of `key` is also one of `last`, the last entry that sorts at or before `key`. */
function longestPrefixOf<Value>(
  key: Uint8Array,
  last: Entry<Value> | undefined,
): Entry<Value> | undefined {
  if (last === undefined) return undefined;
  const shared = matchLength(key, 0, last.prefix, 0, Math.min(key.length, last.prefix.length));
  let entry: Entry<Value> | undefined = last;
  while (entry !== undefined && entry.prefix.length > shared) entry = entry.parent;
  return entry;
}
