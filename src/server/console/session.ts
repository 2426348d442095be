/** Tells a page who it is and what it may do. The one method that anybody may call. */
import { type Identity, type KeyRanges, readableBy, writableBy } from '../../auth/index.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CodedError } from '../../base/coded-error.ts';
import { ConsoleService, SessionResponse, type Stretch } from '../../pb/generated/console.ts';
import { NO_MEMBER } from '../../raft/index.ts';
import type { Callers } from '../api/callers.ts';
import { type ServiceEntry, unary } from '../api/decoded-request.ts';
import type { Config } from '../config/config.ts';
import type { MemberView } from '../member/member-view.ts';

export interface SessionPorts {
  readonly config: Config;
  readonly member: MemberView;
  readonly callers: Callers;
}

export function sessionMethod(ports: SessionPorts, isTrusted: boolean): ServiceEntry {
  const { config, member, callers } = ports;
  const { path, request } = ConsoleService.methods.Session;
  return unary(path, request, (call) =>
    callers.find(call, (identity) => {
      const { auth } = member;
      const isClosed = !auth.isEnabled && !isTrusted;
      const isKnown =
        !(identity instanceof CodedError) &&
        (!auth.isEnabled ||
          (auth.hasUser(identity.username) && auth.staleness(identity) === undefined));
      const session = SessionResponse.create({
        label: config.console.label,
        isReadOnly: config.console.access === 'read-only',
        isAuthEnabled: auth.isEnabled,
        isClosed,
        ...(isKnown && !isClosed && factsFor(identity, ports)),
      });
      call.reply(SessionResponse.encode(session));
    }),
  );
}

function factsFor(identity: Identity, { config, member }: SessionPorts): Partial<SessionResponse> {
  const { auth, raft, store, cluster, clock } = member;
  const permissions = auth.permissionsHeld(identity);
  const retention = config.autoCompactionRetention;
  return {
    isIn: true,
    user: identity.username,
    roles: auth.isEnabled ? [...auth.rolesOf(identity.username)] : [],
    isRoot: auth.adminRefusal(identity) === undefined,
    readable: stretches(readableBy(permissions)),
    writable: stretches(writableBy(permissions)),
    hasLeader: raft.leader !== NO_MEMBER,
    member: cluster.localId,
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
