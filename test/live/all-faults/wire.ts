/** Converts between the checker's types and gRPC messages, without the server's own codecs. */
import { isSameRow } from '../../sim/check/agreement.ts';
import type {
  Compare,
  KeyRequest,
  KeyResult,
  KeyRow,
  Request,
  Result,
  Span,
} from '../../sim/check/history.ts';
import { isOneKey } from '../../sim/check/span.ts';
import type { WatchEvent, WatchResponse } from '../../sim/check/watch-history.ts';
import type { Fields } from '../../support/clients/grpc-client.ts';
import { decodeValue, encodeValue } from './values.ts';

export const METHODS: Readonly<Record<Request['kind'], string>> = {
  put: 'etcdserverpb.KV/Put',
  delete: 'etcdserverpb.KV/DeleteRange',
  range: 'etcdserverpb.KV/Range',
  txn: 'etcdserverpb.KV/Txn',
  compact: 'etcdserverpb.KV/Compact',
  grant: 'etcdserverpb.Lease/LeaseGrant',
  revoke: 'etcdserverpb.Lease/LeaseRevoke',
};
const TXN_FIELDS = { put: 'requestPut', delete: 'requestDeleteRange', range: 'requestRange' };
const RELATIONS = { '=': 'EQUAL', '!=': 'NOT_EQUAL', '<': 'LESS', '>': 'GREATER' };
const TARGETS = {
  key: 'KEY',
  value: 'VALUE',
  version: 'VERSION',
  createRevision: 'CREATE',
  modRevision: 'MOD',
  lease: 'LEASE',
};

export function revisionOf({ header }: Fields): number {
  return Number((header as Fields | null)?.['revision'] ?? 0);
}

export function spanFields(span: Span): Fields {
  if (isOneKey(span)) return { key: span.from };
  return { key: span.from === '' ? '\0' : span.from, rangeEnd: span.end ?? '\0' };
}

/** Covers the shapes that `load.ts` sends; the simulator's clients have more. */
export function requestFields(request: Request): Fields {
  switch (request.kind) {
    case 'put': {
      const { key, value, lease } = request;
      return { key, value: encodeValue(value), lease: String(lease), prevKv: true };
    }
    case 'delete':
      return { ...spanFields(request.span), prevKv: true };
    case 'range': {
      const { span, revision, isSerializable, options } = request;
      const { sort, ...fields } = options ?? {};
      const order = sort && {
        sortTarget: TARGETS[sort.target],
        sortOrder: sort.isDescending ? 'DESCEND' : 'ASCEND',
      };
      return { ...spanFields(span), ...fields, ...order, revision, serializable: isSerializable };
    }
    case 'txn': {
      const part = (one: KeyRequest): Fields => ({ [TXN_FIELDS[one.kind]]: requestFields(one) });
      const { compares, success, failure } = request;
      return {
        compare: compares.map(compareFields),
        success: success.map(part),
        failure: failure.map(part),
      };
    }
    case 'grant':
      return { ID: String(request.lease), TTL: request.ttlSeconds };
    case 'revoke':
      return { ID: String(request.lease) };
    case 'compact':
      return { revision: request.revision };
  }
}

/** Values can be compared only for equality: their names are not ordered as their bytes are. */
function compareFields({ key, end = '', target, relation, operand }: Compare): Fields {
  const encoded = target === 'value' ? encodeValue(String(operand)) : String(operand);
  return {
    key,
    rangeEnd: end,
    target: TARGETS[target],
    result: RELATIONS[relation],
    [target]: encoded,
  };
}

export class ResponseDecoder {
  /** By value. Equal rows share one object, since an hour's responses have millions of them. */
  readonly #rows = new Map<string, KeyRow>();

  result(kind: Request['kind'], response: Fields): Result {
    if (kind === 'grant' || kind === 'revoke' || kind === 'compact') return { kind };
    if (kind !== 'txn') return this.#keyResult(kind, response);
    const results = (response['responses'] as Record<string, Fields | undefined>[]).map(
      ({ responsePut, responseRange, responseDeleteRange = {} }) => {
        if (responsePut !== undefined) return this.#keyResult('put', responsePut);
        if (responseRange !== undefined) return this.#keyResult('range', responseRange);
        return this.#keyResult('delete', responseDeleteRange);
      },
    );
    return { kind, isSuccess: response['succeeded'] === true, results };
  }

  watchResponse(at: number, response: Fields): WatchResponse {
    const revision = revisionOf(response);
    const compactRevision = Number(response['compactRevision']);
    if (response['canceled'] === true) return { at, revision, kind: 'canceled', compactRevision };
    if (response['created'] === true) return { at, revision, kind: 'created' };
    const events = (response['events'] as Fields[]).map((event) => this.#event(event));
    if (events.length === 0) return { at, revision, kind: 'bookmark' };
    return { at, revision, kind: 'events', events, isFragment: response['fragment'] === true };
  }

  #keyResult(
    kind: KeyResult['kind'],
    { kvs, prevKv, prevKvs, deleted, count, more, header }: Fields,
  ): KeyResult {
    const rows = (list: unknown): KeyRow[] => (list as Fields[]).map((kv) => this.#row(kv));
    if (kind === 'range')
      return {
        kind,
        rows: rows(kvs),
        count: Number(count),
        hasMore: more === true,
        revision: revisionOf({ header }),
      };
    if (kind === 'put') return { kind, previous: rows(prevKv === null ? [] : [prevKv]) };
    return { kind, deleted: Number(deleted), previous: rows(prevKvs) };
  }

  #event({ type, kv, prevKv }: Fields): WatchEvent {
    const row = this.#row(kv as Fields);
    return {
      revision: row.modRevision,
      key: row.key,
      row: type === 'DELETE' ? undefined : row,
      previous: prevKv === null ? undefined : this.#row(prevKv as Fields),
    };
  }

  #row(kv: Fields): KeyRow {
    const key = String(kv['key']);
    const row = {
      key,
      value: decodeValue(key, kv['value'] as Buffer),
      createRevision: Number(kv['createRevision']),
      modRevision: Number(kv['modRevision']),
      version: Number(kv['version']),
      lease: BigInt(String(kv['lease'])),
    };
    const known = this.#rows.get(row.value);
    if (known?.key === key && isSameRow(known, row)) return known;
    this.#rows.set(row.value, row);
    return row;
  }
}
