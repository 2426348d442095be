/** The Lease service. Grants and revocations go through raft; the leader alone renews leases. */

import type { AuthError, Identity } from '../../auth/index.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { joined, type MaybeChunked } from '../../base/chunks.ts';
import { CodedError } from '../../base/coded-error.ts';
import type { LeaseId } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { type BidiCall, type Call, RpcError, type UnaryCall } from '../../grpc/index.ts';
import type { LeaseInfo } from '../../lease/index.ts';
import type { Store } from '../../mvcc/index.ts';
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseStatus,
  LeaseTimeToLiveRequest,
} from '../../pb/index.ts';
import { keyDenial, leaseDenial } from '../apply/key-permissions.ts';
import { completeHeader, fullHeader, type MemberView } from '../runtime/member-view.ts';
import { type Callers, checkAuthenticated, clientOf } from './callers.ts';
import { decoded, responder, type ServiceEntry, unary } from './decoded-request.ts';
import { encodeTimeToLive } from './lease-keys.ts';
import { type LeaseLimits } from './limits/lease-limits.ts';
import { rpcFailure, unexpectedFailure } from './rpc-errors.ts';

/** Limit for pending keep-alives per stream. At the limit, the stream stops reading requests. */
export const KEEP_ALIVES_WAITING_MAX = 1024;

/** Number of leases that LeaseLeases authorizes and encodes per event loop turn. */
export const SLICE_LEASES = 4096;

/** What etcd reports for an unknown lease. */
const NO_LEASE: LeaseInfo = { remainingTtlS: -1, grantedTtlS: 0, keys: [] };

export function leaseService(service: Service): ServiceEntry[] {
  return [
    unary('/etcdserverpb.Lease/LeaseGrant', LeaseGrantRequest, (call, request) =>
      grant(call, request, service),
    ),
    unary('/etcdserverpb.Lease/LeaseRevoke', LeaseRevokeRequest, (call, request) =>
      revoke(call, request, service),
    ),
    unary('/etcdserverpb.Lease/LeaseTimeToLive', LeaseTimeToLiveRequest, (call, request) =>
      timeToLive(call, request, service),
    ),
    unary('/etcdserverpb.Lease/LeaseLeases', LeaseLeasesRequest, (call) => list(call, service)),
    [
      '/etcdserverpb.Lease/LeaseKeepAlive',
      { kind: 'bidi', handler: (call) => new KeepAliveStream(call, service).serve() },
    ],
  ];
}

interface Service {
  readonly member: MemberView;
  readonly callers: Callers;
  readonly limits: Pick<LeaseLimits, 'admit'>;
  readonly onRenewed: (call: Call, id: LeaseId, ttlS: number) => void;
}

function grant(call: UnaryCall, request: LeaseGrantRequest, service: Service): void {
  const { member, callers, limits } = service;
  const ID = request.ID === 0n ? member.newLeaseId() : request.ID;
  const respond = responder<'leaseGrant'>(call, (response) => {
    response.header = completeHeader(member, response.header);
    return LeaseGrantResponse.encode(response);
  });
  callers.admitUser(call, (identity) =>
    limits.admit(call, { client: clientOf(call, identity), id: ID }, (settled) => {
      const done: typeof respond = (outcome) => {
        settled?.(outcome.error === undefined);
        respond(outcome);
      };
      member.propose('leaseGrant', { ...request, ID }, done, { identity, call });
    }),
  );
}

function revoke(call: UnaryCall, request: LeaseRevokeRequest, service: Service): void {
  const { member } = service;
  const done = responder<'leaseRevoke'>(call, (response) => {
    response.header = completeHeader(member, response.header);
    call.changedKeys = response.hasDeletedKeys === true;
    return LeaseRevokeResponse.encode(response);
  });
  authorizeLease(call, request.ID, service, (identity) =>
    member.propose('leaseRevoke', request, done, { identity, call }),
  );
}

/** Calls `next` if the caller may write all keys of the lease; fails the call otherwise. */
function authorizeLease(
  call: Call,
  ID: LeaseId,
  { member, callers }: Service,
  next: (identity: Identity) => void,
): void {
  const authorize = (identity: Identity): AuthError | undefined =>
    checkAuthenticated(identity, member.auth) ??
    keyDenial({ kind: 'leaseRevoke', request: { ID } }, identity, member);
  callers.admit(call, authorize, next);
}

function timeToLive(call: UnaryCall, request: LeaseTimeToLiveRequest, service: Service): void {
  const { member, callers } = service;
  callers.admitUser(call, (identity) => {
    const checkAccess = (): boolean => {
      if (!request.keys) return true;
      const denial = leaseDenial([request.ID], identity, member) ?? member.auth.staleness(identity);
      if (denial !== undefined) call.fail(rpcFailure(denial));
      return denial === undefined;
    };
    // Checked again after the leader responds, since permissions may have changed.
    if (checkAccess()) fetchTimeToLive(call, request, member, { identity, checkAccess });
  });
}

function fetchTimeToLive(
  call: UnaryCall,
  { ID, keys }: LeaseTimeToLiveRequest,
  member: MemberView,
  { identity, checkAccess }: { readonly identity: Identity; readonly checkAccess: () => boolean },
): void {
  member.leases.timeToLive(ID, keys, call, (result) => {
    if (result.error !== undefined) {
      call.fail(unexpectedFailure(result.error, member));
      return;
    }
    if (call.cancelled || !checkAccess()) return;
    const lease = result.value ?? NO_LEASE;
    // The leader may know keys of the lease that this member has not applied yet.
    const access = member.auth.keyAccess(identity);
    let denial: AuthError | undefined;
    const visitKeys: Store['visitKeys'] = (all, visit) =>
      member.store.visitKeys(all, (key) => {
        denial ??= access.readDenial({ key, rangeEnd: EMPTY_BYTES });
        visit(key);
      });
    encodeTimeToLive({ header: fullHeader(member), ID }, lease, { visitKeys })
      .then((response) => {
        if (denial === undefined) call.reply(keys ? response : joined(response));
        else call.fail(rpcFailure(denial));
      })
      .catch((error: unknown) => call.fail(unexpectedFailure(error, member)));
  });
}

/** Lists all leases, if the caller may read all of their keys. */
function list(call: UnaryCall, { member, callers }: Service): void {
  callers.admitUser(call, (identity) => {
    member.store
      .readInSlices(encodeLeases(identity, member), call)
      .then((result) => {
        if (result instanceof Error) call.fail(rpcFailure(result));
        else if (result !== undefined) call.reply(result);
      })
      .catch((error: unknown) => call.fail(unexpectedFailure(error, member)));
  });
}

function* encodeLeases(identity: Identity, member: MemberView): Steps<MaybeChunked | AuthError> {
  const chunks = [LeaseLeasesResponse.encode({ header: fullHeader(member), leases: [] })];
  const ids = yield* member.lessor.list();
  for (let at = 0; at < ids.length; at += SLICE_LEASES) {
    if (at > 0) yield;
    // A lease that was revoked meanwhile has no keys left to check.
    const slice = ids.slice(at, at + SLICE_LEASES).filter((id) => member.lessor.exists(id));
    const denial = leaseDenial(slice, identity, member);
    if (denial !== undefined) return denial;
    const leases = slice.map((ID) => LeaseStatus.create({ ID }));
    chunks.push(LeaseLeasesResponse.encode({ header: undefined, leases }));
  }
  return ids.length > SLICE_LEASES ? chunks : joined(chunks);
}

/** A keep-alive request whose response has not been sent yet. */
interface KeepAlive {
  readonly ID: bigint;
  readonly header: LeaseKeepAliveResponse['header'];
  /** The new TTL, 0 if there is no such lease; undefined until the leader has responded. */
  ttlS: number | undefined;
}

/** A keep-alive stream: it sends one response for each request, in order. */
class KeepAliveStream {
  readonly #call: BidiCall;
  readonly #service: Service;
  readonly #member: MemberView;
  /** Pending requests, in arrival order. */
  readonly #waiting: KeepAlive[] = [];
  #isPaused = false;
  #isHalfClosed = false;

  constructor(call: BidiCall, service: Service) {
    this.#call = call;
    this.#service = service;
    this.#member = service.member;
  }

  serve(): void {
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#endWhenDone();
    });
    this.#call.onDrain(() => this.#resume());
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(LeaseKeepAliveRequest, bytes, 'stream');
    if (request instanceof RpcError) {
      this.#call.fail(request);
      return;
    }
    // Build the header before the renewal. Afterwards, its revision could already include the
    // revocation of this lease.
    const header = fullHeader(this.#member);
    const keepAlive: KeepAlive = { ID: request.ID, header, ttlS: undefined };
    this.#waiting.push(keepAlive);
    if (this.#waiting.length >= KEEP_ALIVES_WAITING_MAX) this.#pause();
    authorizeLease(this.#call, request.ID, this.#service, () => this.#renew(keepAlive));
  }

  #renew(keepAlive: KeepAlive): void {
    this.#member.leases.renew(keepAlive.ID, this.#call, ({ value, error }) => {
      if (error !== undefined && !isNotFound(error)) {
        this.#call.fail(unexpectedFailure(error, this.#member));
        return;
      }
      keepAlive.ttlS = value ?? 0;
      if (value !== undefined) this.#service.onRenewed(this.#call, keepAlive.ID, value);
      this.#respondInOrder();
    });
  }

  #respondInOrder(): void {
    let isWritable = true;
    for (;;) {
      const [next] = this.#waiting;
      if (next?.ttlS === undefined) break;
      this.#waiting.shift();
      const { header, ID, ttlS: TTL } = next;
      isWritable = this.#call.send(LeaseKeepAliveResponse.encode({ header, ID, TTL }));
    }
    if (!isWritable) this.#pause();
    else if (this.#waiting.length < KEEP_ALIVES_WAITING_MAX) this.#resume();
    this.#endWhenDone();
  }

  #pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#call.pause();
  }

  #resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#call.resume();
  }

  #endWhenDone(): void {
    if (!this.#isHalfClosed || this.#waiting.length > 0) return;
    this.#call.end();
  }
}

function isNotFound(error: Error): boolean {
  return error instanceof CodedError && error.code === 'LEASE_NOT_FOUND';
}
