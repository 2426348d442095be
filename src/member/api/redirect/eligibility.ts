/** Which calls may be redirected, beyond what the table of methods says. */
import { type Call, RpcError } from '../../../grpc/index.ts';
import { isReadTxn, isSerializableTxn } from '../../../mvcc/index.ts';
import { MemberListRequest } from '../../../pb/index.ts';
import { decoded, operationOf } from '../decoded-request.ts';
import type { Method } from '../methods.ts';

/**
 * Whether the client is etcd's Go client or ours, which alone send this metadata. Each retries a
 * redirected call on its next endpoint, and often enough to be recognized if it has none.
 */
export function followsRedirects(call: Call): boolean {
  return call.metadata('client-api-version') !== undefined;
}

/** Whether the client uses `WithRequireLeader`. */
export function requiresLeader(call: Call): boolean {
  return call.metadata('hasleader') === 'true';
}

/** Whether the member can respond from its own state alone. */
export function isLocalRead(method: Method, request: Uint8Array): boolean {
  if (method.request === MemberListRequest) {
    const list = decoded(MemberListRequest, request, 'unary');
    return list instanceof RpcError || !list.linearizable;
  }
  if (method.operation !== 'range' && method.operation !== 'txn') return false;
  const operation = operationOf(method, request);
  if (operation?.kind === 'range') return operation.request.serializable;
  return (
    operation?.kind === 'txn' &&
    isReadTxn(operation.request) &&
    isSerializableTxn(operation.request)
  );
}

/** The metadata with which `etcdutl-ts diff` asks for a member's own keys, right or wrong. */
export const UNVERIFIED_READ = 'etcd-ts-unverified-read';

export function isUnverifiedRead(call: Call, method: Method, request: Uint8Array): boolean {
  return call.metadata(UNVERIFIED_READ) === 'true' && isLocalRead(method, request);
}
