/** Finds this member in a running cluster, and makes etcd's checks for `--initial-cluster-state=existing`. */
import type { MemberId } from '../../base/ids.ts';
import { CLUSTER_VERSION_MIN } from '../cluster/check-version.ts';
import { memberId } from '../cluster/ids.ts';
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
import type { Config } from '../config/config.ts';
import type { InitialCluster, InitialMember } from '../config/initial-cluster.ts';
import { parseMemberUrl, urlTexts } from '../config/member-url.ts';
import type { NameResolver } from '../config/name-resolver.ts';
import { urlDifference } from '../config/same-urls.ts';
import {
  type FoundCluster,
  firstResponse,
  type RemoteCluster,
} from '../data-dir/remote-cluster.ts';
import type { Situation } from './evidence.ts';
import { memberAt, type SurveyOptions } from './survey.ts';

/** Returns the function that finds this member's entry in a peer's member list. */
export function ownFinder(
  { plan, isNew, autoRejoin }: Situation,
  config: Pick<Config, 'initialClusterToken' | 'maxLearners'> & { readonly listed: InitialCluster },
  names: NameResolver,
): SurveyOptions['findOwn'] {
  // etcd's errors show the members in the order of the IDs that they would have in a new cluster.
  const idOf = ({ peerUrls }: InitialMember): MemberId =>
    memberId(urlTexts(peerUrls), config.initialClusterToken);
  const members = config.listed.members.toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
  return async (cluster) => {
    const own = memberAt(plan.own.peerURLs, cluster);
    // Auto-rejoin does not require `--initial-cluster` to be complete: members may have been added since.
    if (isNew || (autoRejoin && own !== undefined)) return { own };
    try {
      const id = await ownIdIn(cluster, { ...config.listed, members }, names);
      if (cluster.members.filter(({ isLearner }) => isLearner).length > config.maxLearners)
        throw startupError('membership: too many learner members in cluster');
      return { own: cluster.members.find((member) => member.id === id) };
    } catch (error) {
      if (error instanceof ServerError) return { mismatch: error };
      throw error;
    }
  };
}

/**
 * The ID of `initial.own` in the cluster `found`. Both must have the same members, matched by peer
 * URLs in the order of `initial`. Rejects with SERVER_START_REFUSED.
 */
async function ownIdIn(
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
 * Resolves to an error unless at least one of `others` reports the cluster version,
 * and this server supports every reported version. A downgrade in progress makes no difference
 * (docs/decisions/0007).
 */
export async function checkVersions(
  others: readonly ClusterMember[],
  remote: RemoteCluster,
  timeoutMs: number,
): Promise<ServerError | undefined> {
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
    return rejection(['no member reported its version', ...errors].join('; '));
  const other = versions.find(
    (version) => isLower(version, CLUSTER_VERSION_MIN) || isLower(CLUSTER_VERSION, version),
  );
  if (other === undefined) return undefined;
  return rejection(
    `its version is ${other}, and this server supports ${CLUSTER_VERSION_MIN} to ${CLUSTER_VERSION}`,
  );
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
