/** The checks that a call must pass before its handler runs, in the order of etcd's interceptors. */

import { guardedCallback } from '../../base/guarded.ts';
import { type Call, RpcError } from '../../grpc/index.ts';
import { RangeRequest } from '../../pb/index.ts';
import { spaceCost, spaceCostMax } from '../apply/space-cost.ts';
import type { StateTrust } from '../runtime/catch-up/snapshot-hold.ts';
import type { FirstComparison } from '../runtime/divergence/first-comparison.ts';
import type { LeaderWait } from '../runtime/peers/leader-wait.ts';
import type { Quota } from '../runtime/state/quota.ts';
import type { MemberStatus } from '../runtime/state/thread-mirror.ts';
import type { Callers } from './callers.ts';
import { type ClientRequests, versionOf } from './client-requests.ts';
import { decoded, operationOf } from './decoded-request.ts';
import { isStream, type Method } from './methods.ts';
import type { OpenCalls, StreamAudit } from './open-calls.ts';
import {
  followsRedirects,
  isLocalRead,
  isUnverifiedRead,
  requiresLeader,
} from './redirect/eligibility.ts';
import type { Redirector } from './redirect/redirector.ts';
import { deletesReservedRange, writesReservedKeys } from './reserved-keys.ts';
import { failureOf } from './rpc-errors.ts';

export interface AdmissionOptions {
  /** Whether this member serves the v2 API, whose keys v3 clients must not write. */
  readonly enableV2?: boolean;
}

/** A call that waits for the decision of a check. */
export interface PendingCall {
  readonly call: Call;
  /** Empty for a bidirectional stream. */
  readonly request: Uint8Array;
  readonly method: Method;
  /** Continues with the next check, and then the handler. */
  readonly resume: () => void;
}

/** Main thread services that `enforce` and `record` use. */
export interface AdmissionPorts {
  readonly status: MemberStatus;
  readonly callers: Pick<Callers, 'admitRoot' | 'admitUser'>;
  readonly quota: Pick<Quota, 'hasRoomFor' | 'raiseAlarm'>;
  readonly limits: { enforce(pending: PendingCall): void };
  readonly leaderWait: Pick<LeaderWait, 'add' | 'isLeaderLost'>;
  readonly redirector: Pick<Redirector, 'reject' | 'isResumed'>;
  readonly verdict: { readonly isDiverged: boolean; readonly trust: StateTrust };
  readonly divergence: {
    readonly firstComparison: Pick<FirstComparison, 'hold'>;
  };
  readonly calls: OpenCalls;
  readonly requests: ClientRequests;
  /** Notified when a stream opens. For a stream rejected before that, only its end is logged. */
  readonly streams?: Pick<StreamAudit, 'opened'> | undefined;
}

export interface Check {
  appliesTo(method: Method, options: AdmissionOptions): boolean;
  /**
   * Whether the call certainly passes. Runs on any thread, so it must have no effect and read only
   * its arguments. A check that needs other state returns false whenever that state matters.
   */
  passes(status: MemberStatus, call: Call, request: Uint8Array, method: Method): boolean;
  /** Decides on the main thread, if `passes` was false: fails the call or resumes it, once. */
  enforce(pending: PendingCall, ports: AdmissionPorts): void;
  /** Bookkeeping on the main thread, if `passes` was true. A fast path does its own. */
  record?(ports: AdmissionPorts, call: Call, method: Method): void;
}

const rateLimits: Check = {
  appliesTo: (method) => method.rateLimited !== false,
  passes: ({ limitsReads, limitsWrites }, _call, _request, { rateLimited }) =>
    (!limitsReads || rateLimited === 'writes') && (!limitsWrites || rateLimited === 'reads'),
  enforce: (pending, { limits }) => limits.enforce(pending),
};

const clusterVersion: Check = {
  appliesTo: () => true,
  passes: (status) => status.hasClusterVersion,
  enforce: rejectWith('API_NOT_CAPABLE'),
};

/** The peer port opens before the client port. So does the console, to show why a start waits. */
const firstComparison: Check = {
  appliesTo: (method) => method.duringRepair !== true,
  passes: (status, call) => status.awaitsComparison !== true || call.via === 'console',
  enforce: ({ call, method, request, resume }, { divergence, leaderWait }) => {
    if (requiresLeader(call) && leaderWait.isLeaderLost)
      return call.fail(failureOf('SERVER_NO_LEADER'));
    const needsQuorum = usesKeys(method) && !isLocalRead(method, request);
    const timeOut = (): void => call.fail(failureOf('SERVER_TIMEOUT'));
    call.onCancel(divergence.firstComparison.hold({ needsQuorum, resume, timeOut }));
  },
};

/** Whether the method reads or writes keys through raft, unless its request is serializable. */
function usesKeys({ operation, redirect, path }: Method): boolean {
  return operation !== undefined || redirect === 'call' || /\.(Lock|Election)\//.test(path);
}

const repair: Check = {
  appliesTo: (method) => method.duringRepair !== true,
  passes: (status, call, request, method) =>
    !status.isRepairing || isUnverifiedRead(call, method, request),
  enforce: ({ call, method }, { verdict }) => {
    const failure = failureOf('API_REPAIRING');
    // `etcdctl snapshot save` retries Unavailable for ever, and this member may never be repaired.
    const mayLast = verdict.isDiverged || verdict.trust === 'tiedAndRejecting';
    const isFinal = mayLast && method.path.endsWith('/Snapshot');
    call.fail(isFinal ? { ...failure, code: 'FailedPrecondition' } : failure);
  },
};

const learner: Check = {
  appliesTo: (method) => method.learner !== 'always',
  passes: (status, _call, request, method) => {
    if (!status.isLearner) return true;
    if (method.learner !== 'serializable') return false;
    const range = decoded(RangeRequest, request, 'unary');
    // The handler rejects an undecodable request, with etcd's error text.
    return range instanceof RpcError || range.serializable;
  },
  enforce: rejectWith('API_NOT_FOR_LEARNER'),
};

const clientVersion: Check = {
  appliesTo: () => true,
  passes: (_status, call) => versionOf(call.metadata('client-api-version')) !== undefined,
  enforce: rejectWith('API_CLIENT_VERSION'),
  record: ({ requests }, call, method) =>
    requests.count(isStream(method) ? 'stream' : 'unary', call.metadata('client-api-version')),
};

/** Precedes `repair` and `requireLeader`, whose errors the Go client does not retry for writes. */
const redirect: Check = {
  appliesTo: (method) => method.redirect !== undefined,
  passes: (status, call) =>
    !(status.isRedirecting || status.isRepairing) || !followsRedirects(call),
  enforce: ({ call, request, method, resume }, ports) => {
    redirect.record?.(ports, call, method);
    if (isLocalRead(method, request) || !ports.redirector.reject(call, method, request)) resume();
  },
  record: ({ calls }, call, method) => {
    if (!followsRedirects(call)) return;
    call.redirect = method.redirect;
    // It waits for the leader outside the queues of writes and reads. Streams are tracked anyway.
    if (method.redirect === 'lease') calls.add(call, { leader: false });
  },
};

const requireLeader: Check = {
  appliesTo: () => true,
  passes: (status, call) => status.hasLeader || !requiresLeader(call),
  enforce: ({ call, method, resume }, ports) => {
    const admit = (): void => {
      requireLeader.record?.(ports, call, method);
      resume();
    };
    const isOpenOnEtcd = !ports.leaderWait.isLeaderLost || ports.redirector.isResumed(call);
    if (isStream(method) && isOpenOnEtcd) return admit();
    const afterElection = (): void => {
      if (call.cancelled) return;
      if (ports.status.hasLeader) admit();
      else call.fail(failureOf('SERVER_NO_LEADER'));
    };
    ports.leaderWait.add(guardedCallback(afterElection, (error) => call.handleError(error)));
  },
  record: ({ calls, streams }, call, method) => {
    if (!isStream(method)) return;
    // A stream needs a leader for its whole life: `LeaderWatch` aborts it if the leader is lost.
    calls.add(call, { leader: requiresLeader(call) });
    streams?.opened(call, method.path);
  },
};

const reservedKeys: Check = {
  appliesTo: (method, { enableV2 }) => enableV2 === true && writesKeys(method),
  passes: (_status, _call, request, method) => !writesReservedKeys(operationOf(method, request)),
  enforce: rejectWith('API_RESERVED_KEYS'),
};

/**
 * Without `--enable-v2` too, a v3 write could disable v2 auth, or return previous values. A v3 root may
 * write single keys, since nobody else could repair an invalid one.
 */
const protectedKeys: Check = {
  appliesTo: (method, { enableV2 }) => enableV2 !== true && writesKeys(method),
  passes: (status, call, request, method) =>
    !status.hasV2Auth || reservedKeys.passes(status, call, request, method),
  enforce: ({ call, request, method, resume }, { status, callers }) => {
    if (status.isAuthEnabled && !deletesReservedRange(operationOf(method, request)))
      callers.admitRoot(call, resume);
    else call.fail(failureOf('API_RESERVED_KEYS'));
  },
};

function writesKeys({ operation }: Method): boolean {
  return operation === 'put' || operation === 'deleteRange' || operation === 'txn';
}

const access: Check = {
  appliesTo: (method) => method.access === 'root' || method.access === 'user',
  passes: (status) => !status.isAuthEnabled,
  enforce: ({ call, method, resume }, { callers }) =>
    method.access === 'root' ? callers.admitRoot(call, resume) : callers.admitUser(call, resume),
};

/** etcd checks the quota before it validates the request or identifies the caller. */
const quota: Check = {
  appliesTo: (method) => method.quota === true,
  // The upper bound saves decoding the request twice, except close to the quota.
  passes: (status, _call, request, method) =>
    status.hasSpaceFor(spaceCostMax(method.operation, request.length)),
  enforce: ({ call, request, method, resume }, ports) => {
    const operation = operationOf(method, request);
    const cost = operation === undefined || operation.kind === 'range' ? 0 : spaceCost(operation);
    if (ports.quota.hasRoomFor(cost)) resume();
    else ports.quota.raiseAlarm(() => call.fail(failureOf('SERVER_NO_SPACE')));
  },
};

/** Checked once for each call of a client. */
export const CLIENT_CHECKS: readonly Check[] = [
  rateLimits,
  clusterVersion,
  firstComparison,
  redirect,
  repair,
  learner,
  clientVersion,
  requireLeader,
];

/** Checked next, and also for the calls that locks and elections make on behalf of a client. */
export const REQUEST_CHECKS: readonly Check[] = [reservedKeys, protectedKeys, access, quota];

export const CHECKS: readonly Check[] = [...CLIENT_CHECKS, ...REQUEST_CHECKS];

/** The main thread charges each put of a bundle itself (`RateLimiter.admitsPut`). */
export const BUNDLE_CHECKS: readonly Check[] = CHECKS.filter((check) => check !== rateLimits);

function rejectWith(code: Parameters<typeof failureOf>[0]): Check['enforce'] {
  return ({ call }) => call.fail(failureOf(code));
}
