/** Applies one request from the raft log to the replicated state, and returns its outcome. */
import type { LogIndex } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { LeaseError } from '../../lease/index.ts';
import type { KeySpan } from '../../mvcc/index.ts';
import { MvccError, REVISION_MAX } from '../../mvcc/index.ts';
import {
  AlarmAction,
  type AlarmRequest,
  AlarmResponse,
  AlarmType,
  type LeaseCheckpointRequest,
  LeaseCheckpointResponse,
  type LeaseGrantRequest,
  LeaseGrantResponse,
  type LeaseRevokeRequest,
  LeaseRevokeResponse,
  ResponseHeader,
} from '../../pb/index.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { ServerError } from '../cluster/server-error.ts';
import { applyAuth, type HashPassword } from './auth-requests.ts';
import { keyDenial } from './key-permissions.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { AnyRequest, LoggedRequest, Outcome, RequestKind, ResponseOf } from './requests.ts';
import { hasOnlyNestedPuts, spaceCost } from './space-cost.ts';
import { ruleHolds } from './versioned-rules.ts';

/** The raft index of a request, and the local circumstances in which it is applied. */
export interface EntryContext {
  readonly index: LogIndex;
  /** Monotonic time. It affects no replicated state. */
  readonly nowMs: number;
  /** Whether a client of this member waits for the outcome. It changes only the response. */
  readonly isAwaited: boolean;
  /** Keys that the response leaves out. */
  readonly hidden?: KeySpan | undefined;
  readonly hashPassword: HashPassword;
}

/**
 * Applies one request. An invalid request yields an error outcome, never an exception. For a
 * request that may cover many keys, or needs the disk, returns a generator that has not started yet.
 */
export function applyRequest(
  logged: LoggedRequest,
  state: ReplicatedState,
  { index, nowMs, isAwaited, hidden, hashPassword }: EntryContext,
): Outcome | Steps<Outcome> {
  const rejection = rejectionOf(logged, state);
  if (rejection !== undefined) return { error: rejection };
  const { store } = state;
  switch (logged.kind) {
    case 'put':
      return putOutcome(store.put(logged.request, isAwaited));
    case 'txn':
      return slicedOutcome(store.txn(logged.request, isAwaited, hidden));
    case 'deleteRange':
      return slicedOutcome(store.deleteRange(logged.request, isAwaited));
    case 'compaction':
      return outcomeOf(store.compact(logged.request));
    case 'leaseGrant':
    case 'leaseRevoke':
    case 'leaseCheckpoint':
      return applyLease(logged, state, nowMs);
    case 'alarm':
      return { response: applyAlarm(logged.request, state) };
    case 'clusterVersionSet':
    case 'clusterMemberAttrSet':
    case 'downgradeInfoSet':
      changeCluster(logged, state.cluster);
      return { response: undefined };
    case 'downgradeVersionTest':
      // Only etcd's tests propose this, to produce a WAL that requires a given etcd version.
      return { response: undefined };
    default:
      return applyAuth(logged, state, { index, hashPassword });
  }
}

function rejectionOf(logged: LoggedRequest, state: ReplicatedState): Outcome['error'] {
  const rejection = alarmRejection(logged, state) ?? keyDenial(logged, logged.identity, state);
  if (rejection !== undefined || state.store.currentRevision < REVISION_MAX) return rejection;
  if (!RAISES_REVISION.has(logged.kind)) return undefined;
  return new ServerError('SERVER_REVISION_MAX', 'the revision is at its maximum');
}

const RAISES_REVISION: ReadonlySet<RequestKind> = new Set<RequestKind>([
  'put',
  'deleteRange',
  'txn',
  'leaseRevoke',
]);

/** Requests that are rejected while a CORRUPT alarm is active. */
const REJECTED_WHEN_CORRUPT: ReadonlySet<RequestKind> = new Set<RequestKind>([
  'put',
  'deleteRange',
  'txn',
  'compaction',
  'leaseGrant',
  'leaseRevoke',
]);

interface AlarmState {
  readonly alarms: Pick<ReplicatedState['alarms'], 'isActive'>;
  readonly cluster: Pick<Cluster, 'version'>;
}

/**
 * Returns the error with which an active alarm rejects the request, if any. Alarms and the cluster
 * version are replicated, so every member decides the same way.
 */
export function alarmRejection(request: AnyRequest, state: AlarmState): ServerError | undefined {
  const { alarms } = state;
  if (alarms.isActive(AlarmType.CORRUPT) && REJECTED_WHEN_CORRUPT.has(request.kind)) {
    return new ServerError('SERVER_CORRUPT', 'corrupt cluster');
  }
  if (
    alarms.isActive(AlarmType.NOSPACE) &&
    spaceCost(request) > 0 &&
    !bypassesNoSpace(request, state)
  ) {
    return new ServerError('SERVER_NO_SPACE', 'database space exceeded');
  }
  return undefined;
}

/**
 * Whether the request's puts would be applied despite an active NOSPACE alarm, to agree with older
 * etcd. The KV service does not propose such a request.
 */
export function bypassesNoSpace(
  { kind, request }: AnyRequest,
  { alarms, cluster }: AlarmState,
): boolean {
  return (
    kind === 'txn' &&
    alarms.isActive(AlarmType.NOSPACE) &&
    hasOnlyNestedPuts(request) &&
    !ruleHolds('rejectNestedPutsOnNoSpace', cluster.version)
  );
}

type LeaseRequest = Extract<AnyRequest, { kind: 'leaseGrant' | 'leaseRevoke' | 'leaseCheckpoint' }>;

function applyLease(
  { kind, request }: LeaseRequest,
  state: ReplicatedState,
  nowMs: number,
): Outcome | Steps<Outcome> {
  try {
    switch (kind) {
      case 'leaseGrant':
        return { response: grant(request, state, nowMs) };
      case 'leaseRevoke':
        return revoke(request, state.lessor.unsortedKeys(request.ID), state);
      case 'leaseCheckpoint':
        return { response: checkpoint(request, state) };
    }
  } catch (error) {
    if (error instanceof LeaseError) return { error };
    throw error;
  }
}

function grant(
  request: LeaseGrantRequest,
  state: ReplicatedState,
  nowMs: number,
): LeaseGrantResponse {
  const ttlS = state.lessor.grant(request.ID, request.TTL, nowMs);
  return LeaseGrantResponse.create({ header: headerOf(state), ID: request.ID, TTL: ttlS });
}

/** Deletes the keys of the lease, all in one revision, and then the lease. */
function* revoke(
  request: LeaseRevokeRequest,
  keys: Iterable<Uint8Array>,
  state: ReplicatedState,
): Steps<Outcome> {
  const before = state.store.currentRevision;
  yield* state.store.deleteKeys(keys);
  state.lessor.revoke(request.ID);
  const response = LeaseRevokeResponse.create({ header: headerOf(state) });
  return {
    response:
      state.store.currentRevision === before ? response : { ...response, hasDeletedKeys: true },
  };
}

function putOutcome(result: StoreResult | Steps<StoreResult>): Outcome | Steps<Outcome> {
  return 'next' in result ? slicedOutcome(result) : outcomeOf(result);
}

function* slicedOutcome(steps: Steps<StoreResult>): Steps<Outcome> {
  return outcomeOf(yield* steps);
}

function checkpoint(
  request: LeaseCheckpointRequest,
  state: ReplicatedState,
): LeaseCheckpointResponse {
  const persist = ruleHolds('persistLeaseCheckpoints', state.cluster.version);
  for (const { ID, remainingTTL } of request.checkpoints) {
    state.lessor.checkpoint(ID, remainingTTL, persist);
  }
  return LeaseCheckpointResponse.create({ header: headerOf(state) });
}

/**
 * Applies requests about the attributes of members, the cluster version and downgrades; ignores all
 * others.
 */
export function changeCluster({ kind, request }: AnyRequest, cluster: Cluster): void {
  if (kind === 'clusterVersionSet') cluster.setVersion(request.ver);
  if (kind === 'clusterMemberAttrSet') {
    const { memberID, memberAttributes } = request;
    cluster.publish(memberID, {
      name: memberAttributes?.name ?? '',
      clientURLs: memberAttributes?.clientUrls ?? [],
    });
  }
  if (kind === 'downgradeInfoSet') cluster.setDowngrade(request.enabled ? request.ver : undefined);
}

function applyAlarm(request: AlarmRequest, { alarms }: ReplicatedState): AlarmResponse {
  switch (request.action) {
    case AlarmAction.GET:
      return AlarmResponse.create({ alarms: alarms.list(request.alarm) });
    case AlarmAction.ACTIVATE:
      if (request.alarm === AlarmType.NONE) return AlarmResponse.create({});
      return AlarmResponse.create({ alarms: [alarms.activate(request.memberID, request.alarm)] });
    case AlarmAction.DEACTIVATE: {
      const cleared = alarms.deactivate(request.memberID, request.alarm);
      return AlarmResponse.create({ alarms: cleared === undefined ? [] : [cleared] });
    }
    default:
      return AlarmResponse.create({});
  }
}

function headerOf({ store }: ReplicatedState): ResponseHeader {
  return ResponseHeader.create({ revision: store.currentRevision });
}

type StoreResult = ResponseOf['put' | 'deleteRange' | 'txn' | 'compaction'] | MvccError;

function outcomeOf(result: StoreResult): Outcome {
  return result instanceof MvccError ? { error: result } : { response: result };
}
