/** What a request costs against the rates: the keys that it names, and a prefix's share of it. */
import { compareBytes, concatBytes } from '../../../base/bytes.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { RpcError } from '../../../grpc/index.ts';
import {
  clipped,
  hasRevisionFilter,
  isReadTxn,
  type KeySpan,
  keysToFetch,
  type PrefixCount,
  type Store,
  txnsIn,
} from '../../../mvcc/index.ts';
import {
  type CampaignRequest,
  type ProclaimRequest,
  PutRequest,
  RangeRequest,
  SortOrder,
  SortTarget,
} from '../../../pb/index.ts';
import type { KeyRequest } from '../../apply/key-permissions.ts';
import { decoded, operationOf } from '../decoded-request.ts';
import type { Method } from '../methods.ts';

/** Assumed for a row without its value, unless the prefix's whole rows are shorter. */
const KEY_ONLY_BYTES = 128;

/** The rows whose sizes stand for those of a whole range. */
const SAMPLED_ROWS = 4;

/** A put, a delete, a range or a comparison. As in etcd, a `rangeEnd` of `\0` means no upper bound. */
export interface Keys extends Partial<RangeRequest> {
  readonly key: Uint8Array;
  readonly value?: Uint8Array | undefined;
}

/** The part of a request that a rule is charged for. */
export interface Share {
  readonly requestBytes: number;
  /** The most that its response is charged. */
  readonly responseBytes: number;
  /** The keys that its ranges scan; undefined if it has no range. */
  readonly rangeKeys: (() => number) | undefined;
}

/** Like `operationOf`. A lock or an election counts as a put or a get of its name. */
export function keyRequestOf(method: Method, bytes: Uint8Array): KeyRequest | undefined {
  if (method.operation !== undefined || !/\.(Lock|Election)\//.test(method.path))
    return operationOf(method, bytes);
  const request = decoded(method.request, bytes, 'unary');
  if (request instanceof RpcError) return undefined;
  const { name, leader, value } = request as Partial<CampaignRequest & ProclaimRequest>;
  const key = name === undefined ? leader?.key : concatBytes([name, utf8Bytes('/')]);
  if (key === undefined) return undefined;
  return method.rateLimited === 'reads'
    ? { kind: 'range', request: RangeRequest.create({ key }) }
    : { kind: 'put', request: PutRequest.create({ key, ...(value && { value }) }) };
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

/** A txn that writes counts as a read too if it lists a range, but not for a get that guards a write. */
export function sideOf(
  method: Method,
  operation: KeyRequest | undefined,
): 'reads' | 'writes' | 'both' {
  if (operation?.kind !== 'txn') return method.rateLimited === 'reads' ? 'reads' : 'writes';
  if (isReadTxn(operation.request)) return 'reads';
  const lists = txnsIn(operation.request).some(({ success, failure }) =>
    [...success, ...failure].some(
      ({ requestRange: range }) => range !== undefined && isRange(range),
    ),
  );
  return lists ? 'both' : 'writes';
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

export function isRange({ rangeEnd }: Keys): boolean {
  return rangeEnd !== undefined && rangeEnd.length > 0;
}

/** The span of a range. */
export function spanOf({ key, rangeEnd }: Keys): KeySpan {
  return { start: key, end: rangeEnd?.length === 1 && rangeEnd[0] === 0 ? undefined : rangeEnd };
}

export function wholeShare(keys: readonly Keys[], requestBytes: number, store: Store): Share {
  const rangeKeys = keys.some(isRange)
    ? () => sumOf(keys, (some) => scanned(some, store))
    : undefined;
  return { requestBytes, responseBytes: Infinity, rangeKeys };
}

/** A rough size of the response to a Range. 0 if it is not known to return whole rows. */
export function expectedBytes(request: RangeRequest, store: Store): number {
  const { browser, compactRevision, currentRevision } = store;
  const { revision } = request;
  if (request.countOnly || request.keysOnly || hasRevisionFilter(request)) return 0;
  if (revision > 0 && (revision < compactRevision || revision > currentRevision)) return 0;
  if (!isRange(request)) return browser.rowBytes(request.key);
  const spans = [spanOf(request)];
  const rows = rowsReturned(request, browser.count(spans));
  if (rows === 0) return 0;
  // Neighbours are often of one kind, so the sample is spread over the range.
  const sample = Array.from({ length: SAMPLED_ROWS }, (_, at) =>
    browser.keys(spans, Math.floor((at * (rows - 1)) / (SAMPLED_ROWS - 1)), 1),
  );
  return rows * Math.min(...sample.flat().map((key) => browser.rowBytes(key)));
}

function rowsReturned({ limit = 0 }: Keys, rows: number): number {
  return limit > 0 ? Math.min(rows, limit) : rows;
}

export function isWithin(keys: Keys, { start, end }: KeySpan): boolean {
  if (compareBytes(keys.key, start) < 0) return false;
  if (end === undefined) return true;
  const last = isRange(keys) ? spanOf(keys).end : keys.key;
  return last !== undefined && compareBytes(keys.key, end) < 0 && compareBytes(last, end) <= 0;
}

/**
 * A prefix's share of a request that also names other keys; undefined if it has none. The index tells
 * how many of its keys a range returns. Each is taken to have the prefix's average size.
 */
export function prefixShare(
  keys: readonly Keys[],
  { span, count }: { readonly span: KeySpan; readonly count: Readonly<PrefixCount> | undefined },
  store: Store,
): Share | undefined {
  const averageBytes = count === undefined ? 0 : count.liveBytes / Math.max(1, count.keys);
  let [isNamed, requestBytes, responseBytes, rangeKeys] = [false, 0, 0, 0];
  for (const some of keys) {
    const isOwn = isWithin(some, span);
    const rows = scanned(some, store, span);
    isNamed ||= isOwn || rows > 0;
    rangeKeys += rows;
    if (isOwn) requestBytes += some.key.length + (some.value?.length ?? 0);
    // Only a read has this field.
    if (some.countOnly !== false) continue;
    if (!isRange(some)) responseBytes += isOwn ? store.browser.rowBytes(some.key) : 0;
    else {
      const rowBytes = Math.min(averageBytes, some.keysOnly === true ? KEY_ONLY_BYTES : Infinity);
      responseBytes += rowBytes * rowsReturned(some, rows);
    }
  }
  if (!isNamed) return undefined;
  return { requestBytes, responseBytes, rangeKeys: rangeKeys > 0 ? () => rangeKeys : undefined };
}

/**
 * How many keys of `prefix` the store scans for a range: all in it, unless a limit lets the scan stop
 * early, which sorting or a revision filter prevents. A count costs 1, and none of a foreign prefix.
 */
function scanned(keys: Keys, { browser }: Store, prefix?: KeySpan): number {
  if (!isRange(keys)) return 0;
  const request = RangeRequest.create(keys);
  if (request.countOnly) return Number(prefix === undefined || isWithin(keys, prefix));
  const range = [spanOf(keys)];
  const all = browser.count(prefix === undefined ? range : clipped(range, prefix));
  if (keysToFetch(request) === Infinity) return all;
  if (prefix === undefined || all === 0) return Math.min(all, request.limit);
  const before = browser.count(clipped(range, { start: keys.key, end: prefix.start }));
  const isDescending =
    request.sortOrder === SortOrder.DESCEND && request.sortTarget === SortTarget.KEY;
  const skipped = isDescending ? browser.count(range) - before - all : before;
  return Math.max(0, Math.min(all, request.limit - skipped));
}

function sumOf(keys: readonly Keys[], amountOf: (keys: Keys) => number): number {
  return keys.reduce((sum, some) => sum + amountOf(some), 0);
}
