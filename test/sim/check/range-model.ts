/** What the options of a range make of the rows in its span. */
import type { KeyRow, RangeOptions, RangeResult } from './history.ts';

/** `all` is in key order, which rows that are equal in the sort target keep. */
export function rangeResult(all: readonly KeyRow[], options?: RangeOptions): RangeResult {
  if (options === undefined) return { kind: 'range', rows: all };
  const { limit = Infinity, sort, keysOnly = false, countOnly = false } = options;
  const matching = countOnly ? [] : all.filter((row) => passesFilters(row, options));
  if (sort !== undefined) {
    const { target, isDescending } = sort;
    const sign = isDescending ? -1 : 1;
    matching.sort((a, b) => sign * (Number(a[target] > b[target]) - Number(a[target] < b[target])));
  }
  const rows = matching.slice(0, limit).map((row) => (keysOnly ? { ...row, value: '' } : row));
  return { kind: 'range', rows, count: all.length, hasMore: matching.length > limit };
}

function passesFilters({ modRevision, createRevision }: KeyRow, options: RangeOptions): boolean {
  return (
    modRevision >= (options.minModRevision ?? 0) &&
    modRevision <= (options.maxModRevision ?? Infinity) &&
    createRevision >= (options.minCreateRevision ?? 0) &&
    createRevision <= (options.maxCreateRevision ?? Infinity)
  );
}
