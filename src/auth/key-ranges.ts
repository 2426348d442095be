/**
 * A set of keys as a union of half-open ranges: what one user may read, or write. Ranges follow
 * etcd's API: an empty `rangeEnd` means a single key, and one zero byte means no upper bound.
 */
import { assert } from '../base/assert.ts';
import { compareBytes, copyBytes, keySuccessor } from '../base/bytes.ts';

export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** The keys in `[start, end)`. An undefined `end` means no upper bound. */
interface Span {
  readonly start: Uint8Array;
  end: Uint8Array | undefined;
}

export class KeyRanges {
  /** Sorted; no two spans overlap or touch. */
  readonly spans: readonly Span[];

  /** Builds the union of `ranges`, ignoring empty ranges. Copies the keys. */
  constructor(ranges: Iterable<KeyRange>) {
    const spans: Span[] = [];
    for (const range of ranges) {
      const span = spanOf(range);
      if (span !== undefined) spans.push(span);
    }
    spans.sort((a, b) => compareBytes(a.start, b.start));
    this.spans = mergeSpans(spans);
  }

  /**
   * Whether the set contains every key of the range. For an inverted range, only the start key is
   * checked, as in etcd.
   */
  covers({ key, rangeEnd }: KeyRange): boolean {
    const span = this.#findSpanAtOrBefore(key);
    // The empty key is not a valid key.
    if (span === undefined || key.length === 0) return false;
    const { end } = span;
    if (end === undefined) return true;
    if (isEndless(rangeEnd) || compareBytes(key, end) >= 0) return false;
    return rangeEnd.length === 0 || compareBytes(rangeEnd, end) <= 0;
  }

  /** The last span that starts at `key` or before it. */
  #findSpanAtOrBefore(key: Uint8Array): Span | undefined {
    let low = 0;
    let high = this.spans.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const span = this.spans[middle] as Span;
      if (compareBytes(span.start, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return this.spans[low - 1];
  }

  checkInvariants(): void {
    this.spans.forEach(({ start, end }, at) => {
      const next = this.spans[at + 1];
      assert(end === undefined || compareBytes(start, end) < 0, 'auth: a range must not be empty');
      assert(
        next === undefined || (end !== undefined && compareBytes(end, next.start) < 0),
        'auth: ranges must not overlap or touch',
      );
    });
  }
}

/** Whether `rangeEnd` is a single zero byte, which means no upper bound. */
export function isEndless(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

function spanOf({ key, rangeEnd }: KeyRange): Span | undefined {
  if (key.length === 0) return undefined;
  const start = copyBytes(key);
  if (isEndless(rangeEnd)) return { start, end: undefined };
  if (rangeEnd.length === 0) return { start, end: keySuccessor(key) };
  return compareBytes(key, rangeEnd) < 0 ? { start, end: copyBytes(rangeEnd) } : undefined;
}

/** Merges overlapping and adjacent spans. The input must be sorted by start key. */
function mergeSpans(sorted: readonly Span[]): Span[] {
  const spans: Span[] = [];
  for (const span of sorted) {
    const last = spans.at(-1);
    if (last === undefined) spans.push(span);
    else if (last.end !== undefined) {
      if (compareBytes(span.start, last.end) > 0) spans.push(span);
      else if (span.end === undefined || compareBytes(span.end, last.end) > 0) last.end = span.end;
    }
  }
  return spans;
}
