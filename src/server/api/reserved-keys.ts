/**
 * Keeps clients from writing among the keys of etcd's first API, which share the store with theirs: a
 * key that is put or deleted there by hand would break it, and deleting everything would empty it.
 */
import { latin1 } from '../../base/bytes.ts';
import {
  RpcError,
  type ServiceMethod,
  type ServiceTable,
  type UnaryCall,
} from '../../grpc/index.ts';
import {
  DeleteRangeRequest,
  type MessageCodec,
  PutRequest,
  type RequestOp,
  TxnRequest,
} from '../../pb/index.ts';
import { ROW_PREFIX } from '../../v2/index.ts';
import { decoded } from './decoded-request.ts';
import { failureOf } from './rpc-errors.ts';

/** The first key behind the reserved ones. */
const END = `${ROW_PREFIX.slice(0, -1)}0`;

/** The same services, which refuse writes to reserved keys. */
export function withReservedKeys(table: ServiceTable): ServiceTable {
  const guarded = new Map(table);
  guard(guarded, '/etcdserverpb.KV/Put', PutRequest, ({ key }) => isReserved(key));
  guard(guarded, '/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, reaches);
  guard(guarded, '/etcdserverpb.KV/Txn', TxnRequest, writesReserved);
  return guarded;
}

function guard<Request>(
  table: Map<string, ServiceMethod>,
  path: string,
  codec: MessageCodec<Request>,
  isRefused: (request: Request) => boolean,
): void {
  const method = table.get(path);
  if (method?.kind !== 'unary') return;
  const handler = (call: UnaryCall, bytes: Uint8Array): void => {
    const request = decoded(codec, bytes, 'unary');
    const isBad = !(request instanceof RpcError) && isRefused(request);
    if (isBad) call.fail(failureOf('API_RESERVED_KEYS'));
    else method.handler(call, bytes);
  };
  table.set(path, { ...method, handler });
}

function writesReserved({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some(isReservedWrite);
}

function isReservedWrite({ requestPut, requestDeleteRange, requestTxn }: RequestOp): boolean {
  if (requestPut !== undefined) return isReserved(requestPut.key);
  if (requestDeleteRange !== undefined) return reaches(requestDeleteRange);
  return requestTxn !== undefined && writesReserved(requestTxn);
}

export function isReserved(key: Uint8Array): boolean {
  for (let at = 0; at < ROW_PREFIX.length; at++)
    if (key[at] !== ROW_PREFIX.charCodeAt(at)) return false;
  return true;
}

/** Whether a range has reserved keys. */
function reaches({ key, rangeEnd }: DeleteRangeRequest): boolean {
  if (rangeEnd.length === 0) return isReserved(key);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return latin1(key) < END && (isOpen || latin1(rangeEnd) > ROW_PREFIX);
}
