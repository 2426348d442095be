/** Reports the caller's identity and permissions. This is the only method that needs no login. */
import { type Identity, type KeyRanges, readableBy, writableBy } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { CodedError } from '../../../base/coded-error.ts';
import type { Callers } from '../../../member/api/callers.ts';
import { type ServiceEntry, unary } from '../../../member/api/decoded-request.ts';
import type { PeerActivity } from '../../../member/cluster/peer-activity.ts';
import type { Config } from '../../../member/config/config.ts';
import { urlTexts } from '../../../member/config/member-url.ts';
import { peerReadTimeoutMs } from '../../../member/runtime/health/health.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { ConsoleService, SessionResponse, type Stretch } from '../../../pb/generated/console.ts';
import { AlarmType } from '../../../pb/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { ChangeNotes } from './change-notes.ts';
import { type Admission, closedReason } from './gate.ts';
import { snapshotDenial } from './snapshot-downloads.ts';

export interface SessionPorts {
  readonly config: Config;
  readonly member: MemberView;
  readonly callers: Callers;
  readonly peers: PeerActivity;
}

export function sessionMethod(
  ports: SessionPorts,
  notes: ChangeNotes,
  admission: Admission,
): ServiceEntry {
  const { config, member, callers } = ports;
  const { path, request } = ConsoleService.methods.Session;
  return unary(path, request, (call) =>
    callers.find(call, (identity) => {
      const { auth } = member;
      const isClosed = closedReason(admission, auth) !== undefined;
      const isKnown =
        !(identity instanceof CodedError) &&
        (!auth.isEnabled ||
          (auth.hasUser(identity.username) && auth.staleness(identity) === undefined));
      const session = SessionResponse.create({
        label: config.console.label,
        isReadOnly: config.console.access === 'read-only',
        isAuthEnabled: auth.isEnabled,
        isClosed,
        ...(!isClosed && quorumOf(ports)),
        ...(isKnown && !isClosed && factsFor(identity, ports, notes)),
      });
      call.reply(SessionResponse.encode(session));
    }),
  );
}

/** The quorum status. It needs no login, since `/health` and `/metrics` reveal as much. */
function quorumOf({ config, member, peers }: SessionPorts): Partial<SessionResponse> {
  const { raft, cluster, health } = member;
  const voters = cluster.members.filter((one) => !one.isLearner);
  const connected = voters.filter(
    ({ id }) => id === cluster.localId || peers.activeSince(id) !== undefined,
  );
  const isLearner = cluster.member(cluster.localId)?.isLearner === true;
  // A learner never campaigns, so raft keeps its last leader for as long as there is no other.
  const isLeaderSilent = isLearner && health.self.silenceMs >= peerReadTimeoutMs(config);
  return {
    hasLeader: raft.leader !== NO_MEMBER && !isLeaderSilent,
    voters: voters.length,
    connectedVoters: connected.length,
    isLearner,
  };
}

function factsFor(
  identity: Identity,
  { config, member }: SessionPorts,
  notes: ChangeNotes,
): Partial<SessionResponse> {
  const { auth, alarms, store, cluster, clock } = member;
  const permissions = auth.permissionsHeld(identity);
  const retention = config.autoCompactionRetention;
  return {
    isIn: true,
    user: identity.username,
    roles: auth.isEnabled ? [...auth.rolesOf(identity.username)] : [],
    isRoot: auth.adminDenial(identity) === undefined,
    readable: stretches(readableBy(permissions)),
    writable: stretches(writableBy(permissions)),
    cluster: cluster.id,
    member: cluster.localId,
    memberName: config.name,
    clientUrls: urlTexts(config.advertiseClientUrls),
    hasNospaceAlarm: alarms.isActive(AlarmType.NOSPACE),
    maySnapshot: snapshotDenial(config, member) === undefined,
    timesSinceMs: notes.timesSinceMs,
    revision: store.currentRevision,
    compactRevision: store.compactRevision,
    nowMs: clock.wallMs(),
    retentionMs:
      retention?.mode === 'periodic'
        ? Math.min(Math.round(retention.periodMs), Number.MAX_SAFE_INTEGER)
        : 0,
    txnOpsMax: Math.min(config.maxTxnOps, 128),
    requestBytesMax: config.maxRequestBytes,
  };
}

function stretches({ spans }: KeyRanges): Stretch[] {
  return spans.map(({ start, end = EMPTY_BYTES }) => ({ start, end }));
}
