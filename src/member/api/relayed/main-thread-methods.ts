/**
 * Internal methods that the main thread serves for the fast paths of connection threads. They use
 * the relay like any gRPC method, but `threadTable` hides them from clients.
 */

import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { RelayedMethod, RelayedTable, ServiceTable, UnaryCall } from '../../../grpc/index.ts';
import { AuthRoleGetResponse, KVService, RangeRequest, ResponseHeader } from '../../../pb/index.ts';
import { Admission } from '../admission.ts';
import { type AdmissionOptions, BUNDLE_CHECKS } from '../admission-checks.ts';
import { UNVERIFIED_READ } from '../redirect/eligibility.ts';
import { rpcFailure } from '../rpc-errors.ts';
import { READS_CANCEL_REASONS } from '../watch-denial.ts';
import { type PutBundlePorts, proposePuts } from './put-bundle.ts';

/**
 * Every metadata key that a handler or admission check reads. Only these cross the relay, and
 * reading any other from a relayed call fails an assertion.
 */
export const RELAYED_METADATA: readonly string[] = [
  'client-api-version',
  'hasleader',
  'token',
  'authorization',
  'grpcgateway-accept',
  READS_CANCEL_REASONS,
  UNVERIFIED_READ,
];

export const RANGE_PATH: string = KVService.methods.Range.path;
export const PUT_PATH: string = KVService.methods.Put.path;

export const MainThreadMethod = {
  /**
   * A read barrier: responds with an empty message once a ReadIndex that began after the call is
   * applied. The shared rows then include every write that was acknowledged before the call. Any
   * other response means that the member redirects, and that each read must be forwarded.
   */
  BARRIER: 'barrier',
  /** A single-key Range that missed the shared rows. Also adds the key to them, for later reads. */
  MISSED_RANGE: 'missed range',
  /** The caller's permissions, as an AuthRoleGetResponse with the epoch in `header.revision`. */
  PERMISSIONS: 'permissions',
  /** A bundle of puts; `put-bundle.ts` has the format. */
  PUTS: 'puts',
} as const;

export type UnaryHandler = (call: UnaryCall, request: Uint8Array) => void;

/** Returns the handler at `path`, which must be a unary method of `table`. */
export function unaryHandler(table: ServiceTable, path: string): UnaryHandler {
  const method = table.get(path);
  assert(method?.kind === 'unary', `${path} must be a unary method`);
  return method.handler;
}

/**
 * Returns the table for a `RelayServer`: the client services in `table`, plus the methods of
 * {@link MainThreadMethod}.
 */
export function withMainThreadMethods(
  table: ServiceTable,
  options: AdmissionOptions,
  ports: Omit<PutBundlePorts, 'admission'>,
): RelayedTable {
  const { member, callers } = ports;
  const range = unaryHandler(table, RANGE_PATH);
  const puts = { ...ports, admission: new Admission(PUT_PATH, options, BUNDLE_CHECKS) };
  const barrier: UnaryHandler = (call) =>
    member.linearizable({
      call: { redirect: 'bundle' },
      run: () => call.reply(EMPTY_BYTES),
      fail: (error) =>
        error.code === 'SERVER_REDIRECTED'
          ? call.reply(Uint8Array.of(1))
          : call.fail(rpcFailure(error)),
    });
  const missedRange: UnaryHandler = (call, request) => {
    member.store.shareRow(RangeRequest.decode(request).key);
    range(call, request);
  };
  const permissions: UnaryHandler = (call) => {
    // Read the epoch first. `identify` may be asynchronous, and an identity from before an auth
    // change must not be cached under the epoch after it.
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
