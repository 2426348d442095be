/** What the rate limiter needs to know of a request: the keys it names, and how many it scans. */
import { compareBytes } from '../../../base/bytes.ts';
import { type KeySpan, keysToFetch, MvccError, type Store } from '../../../mvcc/index.ts';
import { RangeRequest } from '../../../pb/index.ts';
import type { KeyRequest } from '../../apply/key-permissions.ts';

/**
 * One key, or the range `[key, rangeEnd)`. As in etcd, a `rangeEnd` of `\0` means no upper bound.
 */
export interface Keys {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

/**
 * The keys and ranges that a request names. For a transaction, those of its comparisons and of both
 * branches, since it is not known yet which will run. Without comparisons, `failure` never does:
 * the gRPC proxy checks permissions that way.
 */
export function keysOf({ kind, request }: KeyRequest): Keys[] {
  if (kind === 'range' || kind === 'put' || kind === 'deleteRange') return [request];
  if (kind !== 'txn') return [];
  const failure = request.compare.length === 0 ? [] : request.failure;
  const operationKeys = [...request.success, ...failure].flatMap((op): Keys | Keys[] =>
    op.requestTxn === undefined
      ? (op.requestRange ?? op.requestPut ?? op.requestDeleteRange ?? [])
      : keysOf({ kind, request: op.requestTxn }),
  );
  return [...request.compare, ...operationKeys];
}

/** A delete, or a guarded one as Kubernetes sends it, which reads single keys if its comparison fails. */
export function isDeletion({ kind, request }: KeyRequest): boolean {
  if (kind !== 'txn') return kind === 'deleteRange';
  return (
    request.success.length > 0 &&
    request.success.every((op) => op.requestDeleteRange !== undefined) &&
    request.failure.every(
      ({ requestRange }) => requestRange !== undefined && !isRange(requestRange),
    )
  );
}

export function isRange(keys: Keys): keys is Required<Keys> {
  return keys.rangeEnd !== undefined && keys.rangeEnd.length > 0;
}

/** Whether the key or range overlaps the span. */
export function touches(keys: Keys, { start, end }: KeySpan): boolean {
  if (end !== undefined && compareBytes(keys.key, end) >= 0) return false;
  if (!isRange(keys)) return compareBytes(keys.key, start) >= 0;
  const { rangeEnd } = keys;
  return (rangeEnd.length === 1 && rangeEnd[0] === 0) || compareBytes(rangeEnd, start) > 0;
}

/**
 * Estimates how many keys the store scans for a range: all keys in it, unless a limit lets the scan
 * stop early, which sorting or a revision filter prevents. A count-only range costs 1, as does one
 * that cannot be counted synchronously.
 */
export function keysVisited(range: Required<Keys> & Partial<RangeRequest>, store: Store): number {
  const request = RangeRequest.create(range);
  if (request.countOnly) return 1;
  const { key, rangeEnd, limit } = request;
  const counted = store.range(RangeRequest.create({ key, rangeEnd, countOnly: true }));
  if (counted instanceof MvccError || counted instanceof Promise) return 1;
  return keysToFetch(request) === Infinity ? counted.count : Math.min(limit, counted.count);
}
