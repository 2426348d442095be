/** Finds the values whose prefixes concern a key or a range, by binary search. */
import { compareBytes, concatBytes, matchLength } from './bytes.ts';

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
  /** All prefixes in order, and where each begins: a search then touches few cache lines. */
  readonly #bytes: Uint8Array;
  readonly #offsets: number[] = [0];

  /** Several values may have the same prefix. */
  constructor(values: readonly Value[], prefixOf: (value: Value) => Uint8Array) {
    for (const value of values.toSorted((a, b) => compareBytes(prefixOf(a), prefixOf(b)))) {
      const prefix = prefixOf(value);
      const parent = longestPrefixOf(prefix, this.#entries.at(-1));
      this.#entries.push({ prefix, value, parent, covering: [...(parent?.covering ?? []), value] });
      this.#offsets.push((this.#offsets.at(-1) as number) + prefix.length);
    }
    this.#bytes = concatBytes(this.#entries.map(({ prefix }) => prefix));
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
    const bytes = this.#bytes;
    const offsets = this.#offsets;
    let low = 0;
    // The bytes that `key` shares with both bounds are the same in every prefix between them.
    let sharedWithLow = 0;
    let sharedWithHigh = 0;
    for (let high = this.#entries.length; low < high;) {
      const middle = (low + high) >>> 1;
      const start = offsets[middle] as number;
      const length = (offsets[middle + 1] as number) - start;
      let at = Math.min(sharedWithLow, sharedWithHigh);
      while (at < length && at < key.length && bytes[start + at] === key[at]) at++;
      if (
        at === length ||
        (at < key.length && (bytes[start + at] as number) < (key[at] as number))
      ) {
        low = middle + 1;
        sharedWithLow = at;
      } else {
        high = middle;
        sharedWithHigh = at;
      }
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
