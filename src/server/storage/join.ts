/**
 * Finds the place of a new member in a cluster that exists (`--initial-cluster-state=existing`).
 */
import type { MemberId } from '../../base/ids.ts';
import { CLUSTER_VERSION_MIN } from '../cluster/check-version.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { CLUSTER_VERSION } from '../cluster/release.ts';
import { ServerError } from '../cluster/server-error.ts';
import {
  CLUSTER_VERSION_UNSURE,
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
import { type FoundCluster, firstAnswer, type RemoteCluster } from './remote-cluster.ts';

/**
 * The id that `initial.own` has in `found`. Both must hold the same members, which are recognised
 * by their URLs; `initial` lists them in the order in which they are compared. Rejects with
 * SERVER_START_REFUSED.
 */
export async function ownIdIn(
  found: FoundCluster,
  initial: InitialCluster,
  names: NameResolver,
): Promise<MemberId> {
  const refuse = (reason: string): ServerError =>
    refused(`error validating peerURLs ${clusterText(found)}: ${reason}`);
  if (found.members.length !== initial.members.length) throw refuse('member count is unequal');
  const ids = new Map<string, MemberId>();
  for (const member of found.members) {
    const match = await matchOf(member, initial.members, names);
    if ('name' in match) {
      ids.set(match.name, member.id);
    } else {
      const shown = `${hexId(member.id)}, [${member.peerURLs.join(' ')}]`;
      const reason = `PeerURLs: no match found for existing member (${shown})`;
      throw refuse(`${reason}, last resolver error (${match.difference})`);
    }
  }
  const own = ids.get(initial.own.name);
  // This takes two members of the cluster with the same URLs.
  if (own === undefined) throw refuse(`no member found for ${initial.own.name}`);
  return own;
}

/**
 * The candidate with the same URLs as `member`; without one, what differs about the last candidate.
 */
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
 * Rejects with SERVER_START_REFUSED unless some of `others` tell the version of the cluster, and
 * all that do tell one that this member can work at. Whether the cluster is being downgraded does
 * not matter (docs/decisions/0007).
 */
export async function checkVersions(
  others: readonly ClusterMember[],
  remote: RemoteCluster,
  timeoutMs: number,
): Promise<void> {
  const answers = await Promise.all(
    others.map(({ peerURLs }) => firstAnswer(peerURLs, (url) => remote.versions(url, timeoutMs))),
  );
  const versions = answers.flatMap((answer) => versionTold(answer) ?? []);
  const refuse = (reason: string): ServerError =>
    refused(`incompatible with current running cluster: ${reason}`);
  if (versions.length === 0) throw refuse('no member reported its version');
  const other = versions.find(
    (version) => isLower(version, CLUSTER_VERSION_MIN) || isLower(CLUSTER_VERSION, version),
  );
  if (other !== undefined) {
    throw refuse(
      `its version is ${other}, and this server supports ${CLUSTER_VERSION_MIN} to ${CLUSTER_VERSION}`,
    );
  }
}

/**
 * The cluster version that a member tells. A cluster that waits for a member to tell its version is
 * at 3.0, and may wait for the very one that joins: then the version of the member's server counts.
 */
function versionTold(answer: MemberVersions | undefined): string | undefined {
  const isUnsure = isSameMinor(answer?.cluster, versionText(CLUSTER_VERSION_UNSURE));
  const version = isUnsure ? answer?.server : answer?.cluster;
  return parseVersion(version ?? '') === undefined ? undefined : version;
}

/** The text of a cluster in etcd's errors. */
function clusterText({ id, members }: FoundCluster): string {
  const shown = members.map((member) => {
    const raft = `{PeerURLs:[${member.peerURLs.join(' ')}] IsLearner:${member.isLearner}}`;
    const attributes = `{Name:${member.name} ClientURLs:[${member.clientURLs.join(' ')}]}`;
    return `&{ID:${hexId(member.id)} RaftAttributes:${raft} Attributes:${attributes}}`;
  });
  return `{ClusterID:${hexId(id)} Members:[${shown.join(' ')}] RemovedMemberIDs:[]}`;
}

function refused(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
