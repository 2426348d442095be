/** The Maintenance service: status, alarms, hashes, defragmentation and leadership transfer. */

import type { Identity } from '../../auth/index.ts';
import type { UnaryCall } from '../../grpc/index.ts';
import { MvccError, type OrMvccError } from '../../mvcc/index.ts';
import {
  AlarmAction,
  type AlarmMember,
  AlarmRequest,
  AlarmResponse,
  AlarmType,
  DefragmentRequest,
  DefragmentResponse,
  DowngradeInfo,
  DowngradeRequest,
  HashKVRequest,
  HashKVResponse,
  HashRequest,
  HashResponse,
  MoveLeaderRequest,
  MoveLeaderResponse,
  StatusRequest,
  StatusResponse,
} from '../../pb/index.ts';
import { ETCD_VERSION } from '../cluster/release.ts';
import { ServerError } from '../cluster/server-error.ts';
import { activeConditions } from '../runtime/health/conditions.ts';
import { completeHeader, fullHeader, type MemberView } from '../runtime/member-view.ts';
import type { Callers } from './callers.ts';
import { responder, type ServiceEntry, unary } from './decoded-request.ts';
import { downgrade } from './downgrade.ts';
import { rpcFailure, unexpectedFailure } from './rpc-errors.ts';

export function maintenanceService(member: MemberView, callers: Callers): ServiceEntry[] {
  const { meters } = member;
  return [
    unary('/etcdserverpb.Maintenance/Status', StatusRequest, (call) =>
      call.reply(StatusResponse.encode(status(member))),
    ),
    unary('/etcdserverpb.Maintenance/Alarm', AlarmRequest, (call, request) =>
      request.action === AlarmAction.GET
        ? callers.admitUser(call, (identity) => alarm(call, request, member, identity))
        : callers.admitRoot(call, (identity) => alarm(call, request, member, identity)),
    ),
    unary('/etcdserverpb.Maintenance/Hash', HashRequest, (call) =>
      settle(
        { call, member },
        meters.stateHashes.measured(() => onNewestStore(member, (store) => store.hashState(call))),
        (hash) => HashResponse.encode(HashResponse.create({ header: fullHeader(member), hash })),
      ),
    ),
    unary('/etcdserverpb.Maintenance/HashKV', HashKVRequest, (call, { revision }) =>
      settle(
        { call, member },
        meters.revisionHashes.measured(() =>
          onNewestStore(member, (store) => store.hashKv(revision, call)),
        ),
        (hashed) =>
          HashKVResponse.encode({
            header: fullHeader(member, hashed.currentRevision),
            hash: hashed.hash,
            compactRevision: hashed.compactRevision,
            hashRevision: hashed.revision,
          }),
      ),
    ),
    unary('/etcdserverpb.Maintenance/Defragment', DefragmentRequest, (call) =>
      // As in etcd, this response has no header.
      settle({ call, member }, member.defragment(), () =>
        DefragmentResponse.encode(DefragmentResponse.create({})),
      ),
    ),
    unary('/etcdserverpb.Maintenance/MoveLeader', MoveLeaderRequest, (call, { targetID }) =>
      moveLeader(call, targetID, member),
    ),
    unary('/etcdserverpb.Maintenance/Downgrade', DowngradeRequest, (call, request) =>
      downgrade(call, request, member),
    ),
  ];
}

/** Runs `read`, and retries it if it was aborted because a snapshot replaced the store. */
export async function onNewestStore<T>(
  member: Pick<MemberView, 'store'>,
  read: (store: MemberView['store']) => Promise<OrMvccError<T>>,
): Promise<OrMvccError<T>> {
  for (;;) {
    const { store } = member;
    const result = await read(store);
    const isClosed = result instanceof MvccError && result.code === 'MVCC_CLOSED';
    if (!isClosed || member.store === store) return result;
  }
}

/** Completes the call with the result or error of `work`. */
function settle<T>(
  { call, member }: { call: UnaryCall; member: MemberView },
  work: Promise<OrMvccError<T>>,
  encode: (result: T) => Uint8Array,
): void {
  work
    .then((result) => {
      if (result instanceof MvccError) call.fail(rpcFailure(result));
      else call.reply(encode(result));
    })
    .catch((error: unknown) => call.fail(unexpectedFailure(error, member)));
}

function alarm(
  call: UnaryCall,
  request: AlarmRequest,
  member: MemberView,
  identity: Identity,
): void {
  const encode = (response: AlarmResponse): Uint8Array => {
    response.header = completeHeader(member, response.header);
    return AlarmResponse.encode(response);
  };
  // An etcd member crashes on an entry with an unknown action, so never propose one.
  const isKnown = Object.values<number>(AlarmAction).includes(request.action);
  if (!isKnown) return call.reply(encode(AlarmResponse.create({})));
  const respond = responder<'alarm'>(call, encode);
  // As in etcd, even a request that only lists alarms goes through raft. `etcdctl endpoint health`
  // relies on that to test this member's disk, so the response waits for it.
  const whenSynced: typeof respond = (outcome) =>
    member.health.whenSynced((isSynced) =>
      respond(
        isSynced ? outcome : { error: new ServerError('SERVER_TIMEOUT', 'request timed out') },
      ),
    );
  const done = request.action === AlarmAction.GET ? whenSynced : respond;
  member.propose('alarm', request, done, { identity, call });
}

/** Transfers leadership, and responds once `target` is the leader. */
function moveLeader(call: UnaryCall, target: bigint, member: MemberView): void {
  member.moveLeader(target, (error) => {
    if (error !== undefined) call.fail(rpcFailure(error));
    else call.reply(MoveLeaderResponse.encode(MoveLeaderResponse.create({})));
  });
}

function status(member: MemberView): StatusResponse {
  const { raft, alarms, cluster, size, quota } = member;
  const noLeader = raft.leader === 0n ? ['etcdserver: no leader'] : [];
  return StatusResponse.create({
    header: fullHeader(member),
    version: ETCD_VERSION,
    dbSize: size.totalBytes,
    dbSizeInUse: size.inUseBytes,
    leader: raft.leader,
    raftIndex: raft.committedIndex,
    raftTerm: raft.term,
    raftAppliedIndex: raft.appliedIndex,
    errors: [
      ...noLeader,
      ...alarms.list(AlarmType.NONE).map(alarmText),
      ...activeConditions(member.conditions, (shows) => shows.status).map(({ text }) => text),
    ],
    isLearner: cluster.isLearner,
    storageVersion: cluster.storageVersion ?? '',
    dbSizeQuota: quota.bytes,
    downgradeInfo: DowngradeInfo.create({
      enabled: cluster.downgradeTarget !== undefined,
      targetVersion: cluster.downgradeTarget ?? '',
    }),
  });
}

/** An alarm in protobuf's text form, as etcd prints it. */
function alarmText({ memberID, alarm: type }: AlarmMember): string {
  const id = memberID === 0n ? [] : [`memberID:${memberID}`];
  const name = type === AlarmType.NONE ? [] : [`alarm:${alarmName(type)}`];
  return [...id, ...name].join(' ');
}

/** The name of an alarm type, for example `NOSPACE`; its number if it has none. */
export function alarmName(type: AlarmType): string {
  const found = Object.entries(AlarmType).find(([, value]) => value === type);
  return found?.[0] ?? String(type);
}
