/** The keys that a request names, and the ranges that it reads. */
import { compareBytes } from '../../../base/bytes.ts';
import { type KeySpan, MvccError, type Store } from '../../../mvcc/index.ts';
import { RangeRequest } from '../../../pb/index.ts';
import type { KeyRequest } from '../../apply/key-permissions.ts';

export interface Keys {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

/** Those of a transaction are those of its comparisons and of both branches. */
export function keysOf({ kind, request }: KeyRequest): Keys[] {
  if (kind === 'range' || kind === 'put' || kind === 'deleteRange') return [request];
  if (kind !== 'txn') return [];
  const operated = [...request.success, ...request.failure].flatMap((op): Keys | Keys[] =>
    op.requestTxn === undefined
      ? (op.requestRange ?? op.requestPut ?? op.requestDeleteRange ?? [])
      : keysOf({ kind, request: op.requestTxn }),
  );
  return [...request.compare, ...operated];
}

export function isRange(keys: Keys): keys is Required<Keys> {
  return keys.rangeEnd !== undefined && keys.rangeEnd.length > 0;
}

export function touches(keys: Keys, { start, end }: KeySpan): boolean {
  if (end !== undefined && compareBytes(keys.key, end) >= 0) return false;
  if (!isRange(keys)) return compareBytes(keys.key, start) >= 0;
  const { rangeEnd } = keys;
  return (rangeEnd.length === 1 && rangeEnd[0] === 0) || compareBytes(rangeEnd, start) > 0;
}

/** The keys that the store goes through for a range: all in it, unless a limit lets it stop early. */
export function keysVisited(range: Required<Keys> & Partial<RangeRequest>, store: Store): number {
  const {
    key,
    rangeEnd,
    limit = 0,
    sortTarget,
    minModRevision,
    maxModRevision,
    minCreateRevision,
    maxCreateRevision,
  } = range;
  if (range.countOnly === true) return 1;
  const counted = store.range(RangeRequest.create({ key, rangeEnd, countOnly: true }));
  if (counted instanceof MvccError || counted instanceof Promise) return 1;
  const isPlain = [
    sortTarget,
    minModRevision,
    maxModRevision,
    minCreateRevision,
    maxCreateRevision,
  ].every((field) => field === 0);
  return isPlain && limit > 0 ? Math.min(limit, counted.count) : counted.count;
}
