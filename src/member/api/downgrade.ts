/**
 * Maintenance.Downgrade: validates, enables or cancels a downgrade of the cluster version. Once the
 * cluster is at the older version, its members can be replaced by servers of that version.
 */
import type { UnaryCall } from '../../grpc/index.ts';
import {
  DowngradeAction,
  DowngradeInfoSetRequest,
  type DowngradeRequest,
  DowngradeResponse,
} from '../../pb/index.ts';
import type { Outcome } from '../apply/requests.ts';
import { CLUSTER_VERSION_MIN } from '../cluster/check-version.ts';
import {
  isLower,
  isOneBelow,
  isSameMinor,
  parseVersion,
  type Version,
  versionText,
} from '../cluster/versions.ts';
import { fullHeader, type MemberView } from '../runtime/member-view.ts';
import { type ApiErrorCode, failureOf, rpcFailure } from './rpc-errors.ts';

export function downgrade(call: UnaryCall, request: DowngradeRequest, member: MemberView): void {
  switch (request.action) {
    case DowngradeAction.VALIDATE:
      validate(call, request, member);
      return;
    case DowngradeAction.ENABLE:
      enable(call, request, member);
      return;
    case DowngradeAction.CANCEL:
      cancel(call, member);
      return;
    default:
      call.fail(failureOf('API_UNKNOWN_METHOD'));
  }
}

function validate(call: UnaryCall, request: DowngradeRequest, member: MemberView): void {
  // The response reports the cluster version from before the ReadIndex in `whenAllowed`.
  const version = clusterVersion(member);
  whenAllowed(call, { request, member }, () => reply(call, member, version));
}

function enable(call: UnaryCall, request: DowngradeRequest, member: MemberView): void {
  whenAllowed(call, { request, member }, (ver) => {
    const info = DowngradeInfoSetRequest.create({ enabled: true, ver });
    const done = ({ error }: Outcome): void => {
      if (error === undefined) reply(call, member, clusterVersion(member));
      else call.fail(rpcFailure(error));
    };
    member.propose('downgradeInfoSet', info, done, { call });
  });
}

/**
 * Cancels a downgrade. As in etcd, the call succeeds even if there was none or cancelling failed.
 */
function cancel(call: UnaryCall, member: MemberView): void {
  const respond = (): void => reply(call, member, clusterVersion(member));
  member.linearizable({
    run: () => {
      if (member.cluster.downgradeTarget === undefined) respond();
      else
        member.propose('downgradeInfoSet', DowngradeInfoSetRequest.create({}), respond, { call });
    },
    fail: respond,
  });
}

/** Calls `next` with the target version if the downgrade is allowed; fails the call otherwise. */
function whenAllowed(
  call: UnaryCall,
  { request, member }: { readonly request: DowngradeRequest; readonly member: MemberView },
  next: (target: string) => void,
): void {
  const target = targetOf(request.version);
  if (target === undefined) {
    call.fail(failureOf('API_BAD_DOWNGRADE_VERSION'));
    return;
  }
  member.linearizable({
    run: () => {
      const errorCode = checkTarget(target, member);
      if (errorCode === undefined) next(versionText(target));
      else call.fail(failureOf(errorCode));
    },
    fail: (error) => call.fail(rpcFailure(error)),
  });
}

function checkTarget(target: Version, { cluster }: MemberView): ApiErrorCode | undefined {
  const current = parseVersion(cluster.version ?? '');
  if (current === undefined) return 'API_NO_CLUSTER_VERSION';
  if (!isOneBelow(target, current)) return 'API_BAD_DOWNGRADE_TARGET';
  const isAllowed = cluster.downgradeTarget === undefined || canDowngradeFurther(cluster, target);
  return isAllowed ? undefined : 'API_DOWNGRADING';
}

/**
 * Whether a downgrade that has reached its target may continue to the next lower version. etcd
 * requires all servers to run the intermediate version first. etcd-ts can run at each cluster
 * version, so a downgrade by two versions needs no etcd binary of the version in between.
 */
function canDowngradeFurther(
  { version, downgradeTarget }: MemberView['cluster'],
  target: Version,
): boolean {
  const hasReachedTarget = isSameMinor(version, downgradeTarget);
  return hasReachedTarget && !isLower(versionText(target), CLUSTER_VERSION_MIN);
}

/** Parses the requested target version; `3.5` means `3.5.0`. */
function targetOf(text: string): Version | undefined {
  return parseVersion(text) ?? parseVersion(`${text}.0`);
}

function reply(call: UnaryCall, member: MemberView, version: string): void {
  call.reply(DowngradeResponse.encode({ header: fullHeader(member), version }));
}

/** The cluster version as major.minor, for example `3.7`; empty if it is not decided yet. */
function clusterVersion({ cluster }: MemberView): string {
  const version = parseVersion(cluster.version ?? '');
  return version === undefined ? '' : `${version.major}.${version.minor}`;
}
