/** The methods that the main thread serves to connection threads only. No client can call them. */
import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { RelayedMethod, RelayedTable, ServiceTable, UnaryCall } from '../../../grpc/index.ts';
import { AuthRoleGetResponse, KVService, RangeRequest, ResponseHeader } from '../../../pb/index.ts';
import type { Member } from '../../member/member.ts';
import { Admission } from '../admission.ts';
import type { AdmissionOptions } from '../admission-checks.ts';
import type { Callers } from '../callers.ts';
import { rpcFailure } from '../rpc-errors.ts';
import { proposePuts } from './put-bundle.ts';

/** All metadata that handlers and admission checks read. */
export const RELAYED_METADATA: readonly string[] = [
  'client-api-version',
  'hasleader',
  'token',
  'authorization',
  'grpcgateway-accept',
];

export const RANGE_PATH: string = KVService.methods.Range.path;
export const PUT_PATH: string = KVService.methods.Put.path;

export const MainThreadMethod = {
  /** Responds, with an empty message, when a ReadIndex that began after the call is applied. */
  BARRIER: 'barrier',
  /** A Range of one key that also shares the key's row, so that threads can serve the next read. */
  MISSED_RANGE: 'missed range',
  /** The caller's permissions, as an AuthRoleGetResponse whose revision is the status epoch. */
  PERMISSIONS: 'permissions',
  /** See `put-bundle.ts`. */
  PUTS: 'puts',
} as const;

export type UnaryHandler = (call: UnaryCall, request: Uint8Array) => void;

export function unaryHandler(table: ServiceTable, path: string): UnaryHandler {
  const method = table.get(path);
  assert(method?.kind === 'unary', `${path} is a unary method`);
  return method.handler;
}

export function withMainThreadMethods(
  table: ServiceTable,
  options: AdmissionOptions,
  { member, callers }: { readonly member: Member; readonly callers: Callers },
): RelayedTable {
  const range = unaryHandler(table, RANGE_PATH);
  const puts = { member, callers, admission: new Admission(PUT_PATH, options) };
  const barrier: UnaryHandler = (call) =>
    member.linearizable({
      run: () => call.reply(EMPTY_BYTES),
      fail: (error) => call.fail(rpcFailure(error)),
    });
  const missedRange: UnaryHandler = (call, request) => {
    member.store.shareRow(RangeRequest.decode(request).key);
    range(call, request);
  };
  const permissions: UnaryHandler = (call) => {
    // Read first: identifying may be asynchronous, and its result must not count for a later epoch.
    const header = ResponseHeader.create({ revision: member.shared.epoch });
    callers.identify(call, (identity) => {
      const perm = member.auth.permissionsHeld(identity);
      call.reply(AuthRoleGetResponse.encode({ header, perm }));
    });
  };
  const bundle: UnaryHandler = (call, request) => proposePuts(call, request, puts);
  return new Map<string, RelayedMethod>([
    ...table,
    [MainThreadMethod.BARRIER, { kind: 'unary', handler: barrier, isShared: true }],
    [MainThreadMethod.MISSED_RANGE, { kind: 'unary', handler: missedRange }],
    [MainThreadMethod.PERMISSIONS, { kind: 'unary', handler: permissions }],
    [MainThreadMethod.PUTS, { kind: 'unary', handler: bundle, isShared: true }],
  ]);
}
