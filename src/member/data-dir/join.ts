/**
 * Identifies this member in an existing cluster, and checks that their versions are compatible
 * (`--initial-cluster-state=existing`).
 */
import type { MemberId } from '../../base/ids.ts';
import { CLUSTER_VERSION_MIN } from '../cluster/check-version.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { CLUSTER_VERSION } from '../cluster/release.ts';
import { ServerError } from '../cluster/server-error.ts';
import {
  CLUSTER_VERSION_UNDECIDED,
  isLower,
  isSameMinor,
  type MemberVersions,
  parseVersion,
  versionText,
} from '../cluster/versions.ts';
import type { InitialCluster, InitialMember } from '../config/initial-cluster.ts';
import { parseMemberUrl } from '../config/member-url.ts';
import type { NameResolver } from '../config/name-resolver.ts';
import { urlDifference } from '../config/same-urls.ts';
import { type FoundCluster, firstResponse, type RemoteCluster } from './remote-cluster.ts';

/**
 * The ID of `initial.own` in the cluster `found`. Both must have the same members, matched by peer
 * URLs in the order of `initial`. Rejects with SERVER_START_REFUSED.
 */
export async function ownIdIn(
  found: FoundCluster,
  initial: InitialCluster,
  names: NameResolver,
): Promise<MemberId> {
  const rejection = (reason: string): ServerError =>
    startupError(`error validating peerURLs ${clusterText(found)}: ${reason}`);
  if (found.members.length !== initial.members.length) throw rejection('member count is unequal');
  const ids = new Map<string, MemberId>();
  for (const member of found.members) {
    const match = await matchOf(member, initial.members, names);
    if ('name' in match) {
      ids.set(match.name, member.id);
    } else {
      const shown = `${hexId(member.id)}, [${member.peerURLs.join(' ')}]`;
      const reason = `PeerURLs: no match found for existing member (${shown})`;
      throw rejection(`${reason}, last resolver error (${match.difference})`);
    }
  }
  const own = ids.get(initial.own.name);
  // Possible only if two members of the cluster have the same URLs.
  if (own === undefined) throw rejection(`no member found for ${initial.own.name}`);
  return own;
}

/** The candidate with the same URLs as `member` or, if there is none, how the last one differs. */
async function matchOf(
  member: ClusterMember,
  candidates: readonly InitialMember[],
  names: NameResolver,
): Promise<InitialMember | { readonly difference: string }> {
  const urls = member.peerURLs.map(parseMemberUrl);
  let difference = '';
  for (const candidate of candidates) {
    const found = await urlDifference(urls, candidate.peerUrls, names);
    if (found === undefined) return candidate;
    difference = found;
  }
  return { difference };
}

/**
 * Rejects with SERVER_START_REFUSED unless at least one of `others` reports the cluster version,
 * and this server supports every reported version. A downgrade in progress makes no difference
 * (docs/decisions/0007).
 */
export async function checkVersions(
  others: readonly ClusterMember[],
  remote: RemoteCluster,
  timeoutMs: number,
): Promise<void> {
  const errors: string[] = [];
  const responses = await Promise.all(
    others.map(({ peerURLs }) =>
      firstResponse(peerURLs, (url) => remote.versions(url, timeoutMs), errors),
    ),
  );
  const versions = responses.flatMap((response) => reportedVersion(response) ?? []);
  const rejection = (reason: string): ServerError =>
    startupError(`incompatible with current running cluster: ${reason}`);
  if (versions.length === 0)
    throw rejection(['no member reported its version', ...errors].join('; '));
  const other = versions.find(
    (version) => isLower(version, CLUSTER_VERSION_MIN) || isLower(CLUSTER_VERSION, version),
  );
  if (other !== undefined) {
    throw rejection(
      `its version is ${other}, and this server supports ${CLUSTER_VERSION_MIN} to ${CLUSTER_VERSION}`,
    );
  }
}

/**
 * The cluster version that a member reports. A cluster stays at 3.0 until all members have reported
 * their versions, and may be waiting for this very member. The server version is used in that case.
 */
function reportedVersion(response: MemberVersions | undefined): string | undefined {
  const isUnsure = isSameMinor(response?.cluster, versionText(CLUSTER_VERSION_UNDECIDED));
  const version = isUnsure ? response?.server : response?.cluster;
  return parseVersion(version ?? '') === undefined ? undefined : version;
}

/** Formats a cluster as etcd's error messages do. */
function clusterText({ id, members }: FoundCluster): string {
  const shown = members.map((member) => {
    const raft = `{PeerURLs:[${member.peerURLs.join(' ')}] IsLearner:${member.isLearner}}`;
    const attributes = `{Name:${member.name} ClientURLs:[${member.clientURLs.join(' ')}]}`;
    return `&{ID:${hexId(member.id)} RaftAttributes:${raft} Attributes:${attributes}}`;
  });
  return `{ClusterID:${hexId(id)} Members:[${shown.join(' ')}] RemovedMemberIDs:[]}`;
}

function startupError(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
