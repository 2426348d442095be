/** The methods that the core serves to connection threads beside etcd's. No client reaches them. */
import type { AuthStore, Identity } from '../../../auth/index.ts';
import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { ServiceTable, UnaryCall } from '../../../grpc/index.ts';
import { AuthRoleGetResponse, RangeRequest, ResponseHeader } from '../../../pb/index.ts';
import type { Callers } from '../callers.ts';
import { rpcFailure } from '../rpc-errors.ts';
import { proposePuts, type SharingMember } from './put-bundle.ts';

/** All metadata that handlers look at. */
export const RELAYED_METADATA: readonly string[] = [
  'client-api-version',
  'hasleader',
  'token',
  'authorization',
  'grpcgateway-accept',
];

export const RANGE_PATH = '/etcdserverpb.KV/Range';
export const PUT_PATH = '/etcdserverpb.KV/Put';

export const CoreMethod = {
  /** Answers, with nothing, when the state is at least as new as the cluster's was at the call. */
  BARRIER: 'barrier',
  /** A Range of one key, which threads shall find themselves next time. */
  MISSED_RANGE: 'missed range',
  /** The caller's permissions, as an AuthRoleGetResponse whose revision is that of auth. */
  PERMIT: 'permit',
  /** See `put-bundle.ts`. */
  PUTS: 'puts',
} as const;

export type UnaryHandler = (call: UnaryCall, request: Uint8Array) => void;

export function unaryHandler(table: ServiceTable, path: string): UnaryHandler {
  const method = table.get(path);
  assert(method?.kind === 'unary', `${path} is a unary method`);
  return method.handler;
}

export function withCoreMethods(
  table: ServiceTable,
  member: SharingMember,
  callers: Callers,
): ServiceTable {
  const range = unaryHandler(table, RANGE_PATH);
  const handlers: Record<string, UnaryHandler> = {
    [CoreMethod.BARRIER]: (call) =>
      member.linearizable({
        run: () => call.reply(EMPTY_BYTES),
        fail: (error) => call.fail(rpcFailure(error)),
      }),
    [CoreMethod.MISSED_RANGE]: (call, request) => {
      member.store.shareRow(RangeRequest.decode(request).key);
      range(call, request);
    },
    [CoreMethod.PERMIT]: (call) =>
      callers.identify(call, (identity) => call.reply(permitOf(identity, member.auth))),
    [CoreMethod.PUTS]: (call, request) =>
      callers.identify(call, (identity) => proposePuts(call, request, identity, member)),
  };
  const all = new Map(table);
  for (const [path, handler] of Object.entries(handlers)) all.set(path, { kind: 'unary', handler });
  return all;
}

function permitOf(identity: Identity, auth: AuthStore): Uint8Array {
  const header = ResponseHeader.create({ revision: auth.revision });
  return AuthRoleGetResponse.encode({ header, perm: auth.permissionsHeld(identity) });
}
