/** Filters and sorts the encoded rows of a range request. */
import { compareBytes } from '../../base/bytes.ts';
import { firstInSlices } from '../../base/sliced-sort.ts';
import { KeyValue, type RangeRequest, SortOrder, SortTarget } from '../../pb/index.ts';

/** Whether the limit can be applied to rows in key order, without sorting first. */
export function isKeyOrder({ sortOrder, sortTarget }: RangeRequest): boolean {
  return (
    sortOrder === SortOrder.NONE ||
    (sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY)
  );
}

/** Whether the response's rows may be in an order other than ascending by key. */
export function needsSort({ sortOrder, sortTarget }: RangeRequest): boolean {
  return sortTarget !== SortTarget.KEY || sortOrder === SortOrder.DESCEND;
}

export function hasRevisionFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

/** Whether the row passes the request's min/max mod and create revision filters; 0 means unset. */
export function passesRevisionFilter(row: Uint8Array, request: RangeRequest): boolean {
  const { modRevision, createRevision } = KeyValue.decode(row);
  return (
    isWithin(modRevision, request.minModRevision, request.maxModRevision) &&
    isWithin(createRevision, request.minCreateRevision, request.maxCreateRevision)
  );
}

function isWithin(revision: number, min: number, max: number): boolean {
  return (min === 0 || revision >= min) && (max === 0 || revision <= max);
}

/**
 * Sorts rows that are in key order. Order NONE with a target other than the key means ascending.
 * The sort is stable (etcd's is not, but gives the same result for up to 12 rows). Each step of the
 * generator is one slice of work.
 */
export function* sortRows(
  rows: Uint8Array[],
  { sortOrder, sortTarget, limit }: RangeRequest,
): Generator<undefined, Uint8Array[]> {
  if (sortTarget === SortTarget.KEY) {
    return sortOrder === SortOrder.DESCEND ? rows.reverse() : rows;
  }
  // Keep one row beyond the limit, so that the caller can set the response's `more` flag.
  const count = limit > 0 ? limit + 1 : Infinity;
  const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
  if (sortTarget === SortTarget.VALUE) {
    return yield* firstInSlices(rows, count, {
      of: (row) => KeyValue.decode(row).value,
      compare: (a, b) => sign * compareBytes(a, b),
    });
  }
  return yield* firstInSlices(rows, count, {
    of: (row) => numberOf(row, sortTarget),
    compare: (a, b) => sign * (a - b),
  });
}

/** Yields undefined each time the sort pauses for other work, then the keys in sorted order. */
export type SortedKeys = Generator<Uint8Array | undefined, undefined>;

/**
 * Sorts `rows` and yields their keys. The sort starts at the first `next()`, so the caller may
 * append rows until then. With a limit, yields up to `limit + 1` keys, so that the caller can set
 * the response's `more` flag.
 */
export function* sortedKeys(rows: Uint8Array[], request: RangeRequest): SortedKeys {
  const sorted = yield* sortRows(rows, request);
  const limited = request.limit > 0 ? sorted.slice(0, request.limit + 1) : sorted;
  for (const row of limited) yield KeyValue.decode(row).key;
}

function numberOf(row: Uint8Array, target: SortTarget): number {
  const kv = KeyValue.decode(row);
  switch (target) {
    case SortTarget.VERSION:
      return kv.version;
    case SortTarget.CREATE:
      return kv.createRevision;
    case SortTarget.MOD:
      return kv.modRevision;
    default:
      return 0;
  }
}
