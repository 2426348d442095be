/** Requests of a history as etcd's API has them, and what its answers say. */
import { assert, defined } from '../../../src/base/assert.ts';
import { fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import {
  CompactionRequest,
  CompactionResponse,
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  RequestOp,
  type ResponseHeader,
  type ResponseOp,
  SortOrder,
  SortTarget,
  TxnRequest,
  TxnResponse,
} from '../../../src/pb/index.ts';
import type * as history from '../check/history.ts';
import { isOneKey } from '../check/span.ts';
import type { WireCall } from '../network/client-connection.ts';

/** What an answer shows, with the revision of its header. */
export interface WireResult {
  readonly revision: number;
  readonly result: history.Result;
}

/** etcd's name for all keys: from the smallest one on, without an end. */
const OPEN_END = Uint8Array.of(0);

export function wireRequest(request: history.Request): WireCall {
  switch (request.kind) {
    case 'put':
      return { path: '/etcdserverpb.KV/Put', bytes: PutRequest.encode(putOf(request)) };
    case 'delete':
      return {
        path: '/etcdserverpb.KV/DeleteRange',
        bytes: DeleteRangeRequest.encode(deleteOf(request)),
      };
    case 'range':
      return {
        path: `/etcdserverpb.KV/${request.isStream === true ? 'RangeStream' : 'Range'}`,
        bytes: RangeRequest.encode(rangeOf(request)),
      };
    case 'txn':
      return { path: '/etcdserverpb.KV/Txn', bytes: TxnRequest.encode(txnOf(request)) };
    case 'grant':
      return {
        path: '/etcdserverpb.Lease/LeaseGrant',
        bytes: LeaseGrantRequest.encode({ ID: request.lease, TTL: request.ttlSeconds }),
      };
    case 'revoke':
      return {
        path: '/etcdserverpb.Lease/LeaseRevoke',
        bytes: LeaseRevokeRequest.encode({ ID: request.lease }),
      };
    case 'compact':
      return {
        path: '/etcdserverpb.KV/Compact',
        bytes: CompactionRequest.encode({
          revision: request.revision,
          physical: request.isPhysical === true,
        }),
      };
  }
}

export function wireResult(request: history.Request, bytes: Uint8Array): WireResult {
  switch (request.kind) {
    case 'put': {
      const { header, prevKv } = PutResponse.decode(bytes);
      return shown(header, putResult(request, prevKv));
    }
    case 'delete': {
      const { header, deleted, prevKvs } = DeleteRangeResponse.decode(bytes);
      return shown(header, deleteResult(request, deleted, prevKvs));
    }
    case 'range': {
      const response = request.isStream === true ? mergeChunks(bytes) : RangeResponse.decode(bytes);
      return shown(response.header, rangeResult(response));
    }
    case 'txn': {
      const outer = TxnResponse.decode(bytes);
      const inner = request.isNested === true ? outer.responses[0]?.responseTxn : outer;
      const { succeeded: isSuccess, responses } = defined(inner, 'a nested txn has a response');
      const branch = isSuccess ? request.success : request.failure;
      const results = responses.map((op, at) => operationResult(branch[at], op));
      return shown(outer.header, { kind: 'txn', isSuccess, results });
    }
    case 'grant':
      return shown(LeaseGrantResponse.decode(bytes).header, { kind: 'grant' });
    case 'revoke':
      return shown(LeaseRevokeResponse.decode(bytes).header, { kind: 'revoke' });
    case 'compact':
      return shown(CompactionResponse.decode(bytes).header, { kind: 'compact' });
  }
}

export function rowOf(bytes: Uint8Array): history.KeyRow {
  const { key, value, createRevision, modRevision, version, lease } = KeyValue.decode(bytes);
  const place = { createRevision, modRevision, version, lease };
  return { key: latin1(key), value: latin1(value), ...place };
}

function shown(header: ResponseHeader | undefined, result: history.Result): WireResult {
  return { revision: header?.revision ?? 0, result };
}

/** Protobuf merges concatenated messages, which is how the chunks of a stream make one response. */
function mergeChunks(bytes: Uint8Array): RangeResponse {
  return defined(RangeStreamResponse.decode(bytes).rangeResponse, 'a stream has a chunk');
}

function putOf({ key, value, lease, keeps, omitsPrevious }: history.PutRequest): PutRequest {
  return PutRequest.create({
    key: fromLatin1(key),
    value: fromLatin1(value),
    lease,
    prevKv: omitsPrevious !== true,
    ignoreValue: keeps === 'value',
    ignoreLease: keeps === 'lease',
  });
}

function deleteOf({ span, omitsPrevious }: history.DeleteRequest): DeleteRangeRequest {
  return DeleteRangeRequest.create({ ...spanOf(span), prevKv: omitsPrevious !== true });
}

const SORT_TARGETS = {
  key: SortTarget.KEY,
  value: SortTarget.VALUE,
  version: SortTarget.VERSION,
  createRevision: SortTarget.CREATE,
  modRevision: SortTarget.MOD,
};

function rangeOf({ span, revision, isSerializable, options }: history.RangeRequest): RangeRequest {
  const { sort, ...fields } = options ?? {};
  const order = sort && {
    sortTarget: SORT_TARGETS[sort.target],
    sortOrder: sort.isDescending ? SortOrder.DESCEND : SortOrder.ASCEND,
  };
  return RangeRequest.create({
    ...spanOf(span),
    ...fields,
    ...order,
    revision,
    serializable: isSerializable,
  });
}

export function spanOf(span: history.Span): { key: Uint8Array; rangeEnd?: Uint8Array } {
  const { from, end } = span;
  const key = from === '' ? OPEN_END : fromLatin1(from);
  if (isOneKey(span)) return { key };
  return { key, rangeEnd: end === undefined ? OPEN_END : fromLatin1(end) };
}

function txnOf({ compares, success, failure, isNested = false }: history.TxnRequest): TxnRequest {
  const requestTxn = TxnRequest.create({
    compare: compares.map(compareOf),
    success: success.map(operationOf),
    failure: failure.map(operationOf),
  });
  return isNested ? TxnRequest.create({ success: [RequestOp.create({ requestTxn })] }) : requestTxn;
}

function operationOf(request: history.KeyRequest): RequestOp {
  switch (request.kind) {
    case 'put':
      return RequestOp.create({ requestPut: putOf(request) });
    case 'delete':
      return RequestOp.create({ requestDeleteRange: deleteOf(request) });
    case 'range':
      return RequestOp.create({ requestRange: rangeOf(request) });
  }
}

const RELATIONS: Readonly<Record<history.Compare['relation'], CompareResult>> = {
  '=': CompareResult.EQUAL,
  '!=': CompareResult.NOT_EQUAL,
  '<': CompareResult.LESS,
  '>': CompareResult.GREATER,
};

function compareOf({ key, end = '', target, relation, operand }: history.Compare): Compare {
  const common = { key: fromLatin1(key), rangeEnd: fromLatin1(end), result: RELATIONS[relation] };
  switch (target) {
    case 'value':
      return Compare.create({
        ...common,
        target: CompareTarget.VALUE,
        value: fromLatin1(String(operand)),
      });
    case 'version':
      return Compare.create({ ...common, target: CompareTarget.VERSION, version: Number(operand) });
    case 'createRevision':
      return Compare.create({
        ...common,
        target: CompareTarget.CREATE,
        createRevision: Number(operand),
      });
    case 'modRevision':
      return Compare.create({ ...common, target: CompareTarget.MOD, modRevision: Number(operand) });
    case 'lease':
      return Compare.create({ ...common, target: CompareTarget.LEASE, lease: BigInt(operand) });
  }
}

/** Undefined for a response beyond the operations of its txn, which the checker then reports. */
type Asked = history.KeyRequest | undefined;

function operationResult(request: Asked, op: ResponseOp): history.KeyResult {
  const { responsePut, responseDeleteRange, responseRange } = op;
  if (responsePut !== undefined) return putResult(request, responsePut.prevKv);
  if (responseDeleteRange !== undefined) {
    return deleteResult(request, responseDeleteRange.deleted, responseDeleteRange.prevKvs);
  }
  return rangeResult(defined(responseRange, 'an operation has a response'));
}

function rangeResult({ header, kvs, count, more }: RangeResponse): history.RangeResult {
  return {
    kind: 'range',
    rows: kvs.map(rowOf),
    count,
    hasMore: more,
    revision: header?.revision ?? 0,
  };
}

function putResult(request: Asked, prevKv: Uint8Array | undefined): history.PutResult {
  return { kind: 'put', previous: previousOf(request, prevKv === undefined ? [] : [prevKv]) };
}

function deleteResult(
  request: Asked,
  deleted: number,
  prevKvs: readonly Uint8Array[],
): history.DeleteResult {
  return { kind: 'delete', deleted, previous: previousOf(request, prevKvs) };
}

function previousOf(request: Asked, rows: readonly Uint8Array[]): history.KeyRow[] | undefined {
  if (request?.kind === 'range' || request?.omitsPrevious !== true) return rows.map(rowOf);
  assert(rows.length === 0, 'a response has a prev_kv only if the request asks for it');
  return undefined;
}
