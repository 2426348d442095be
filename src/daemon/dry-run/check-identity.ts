/** Checks whether the cluster would accept this member with the ID in its WAL. */
import type { MemberId } from '../../base/ids.ts';
import { memberId } from '../../member/cluster/ids.ts';
import { type ClusterMember, hasPublished, hexId } from '../../member/cluster/member.ts';
import type { Config } from '../../member/config/config.ts';
import { type MemberUrl, urlTexts } from '../../member/config/member-url.ts';
import {
  type FoundCluster,
  firstResponse,
  type RemoteCluster,
} from '../../member/data-dir/remote-cluster.ts';
import { PEER_TIMEOUT_MS } from './check-cluster.ts';
import type { EtcdData } from './check-data.ts';
import type { Report } from './report.ts';

/** A member that was removed while it was down learns that only from the others. */
export async function checkMembership(
  config: Config,
  { local, membership: { members, removed } }: EtcdData,
  remote: RemoteCluster,
  report: Report,
): Promise<void> {
  if (config.forceNewCluster) return;
  const others = members.filter(({ id }) => id !== local);
  const views = await clusterViews(others, remote);
  const lists = ({ members: listed }: FoundCluster, id: MemberId): boolean =>
    listed.some((member) => member.id === id);
  if (removed.includes(local) || (views.length > 0 && !views.some((view) => lists(view, local)))) {
    const text = `membership: ${hexId(local)} has been removed from the cluster`;
    if (config.selfHealing.autoRejoin) report.warn(text);
    else report.error(text);
  } else if (others.length > 0 && views.length === 0)
    report.skip('membership: whether this member has been removed, since no other one responds');
  const learners = members.filter(({ isLearner }) => isLearner).length;
  if (learners > config.maxLearners)
    report.warn(`membership: ${learners} learners, but max-learners is ${config.maxLearners}`);
}

/** Flags that differ from what etcd has published suggest that some of its settings are missing. */
export function checkSameSettings(config: Config, data: EtcdData, report: Report): void {
  const own = data.membership.members.find(({ id }) => id === data.local);
  if (own === undefined || !hasPublished(own)) return;
  for (const [flag, published, given] of [
    ['name', own.name, config.name],
    ['advertise-client-urls', own.clientURLs.join(), urlTexts(config.advertiseClientUrls).join()],
  ])
    if (published !== given)
      report.warn(
        `settings: ${flag} is ${given}, but etcd had ${published}; give etcd-ts all of etcd's settings`,
      );
  if (memberId(own.peerURLs, config.initialClusterToken) === own.id)
    report.note(
      'settings: with a new initial-cluster-token, no later bootstrap or restore gets the ID of this cluster',
    );
}

/** The members as this member lists them, if it is running. */
export async function runningMembers(
  config: Config,
  remote: RemoteCluster,
): Promise<readonly ClusterMember[]> {
  // An advertised URL that was left at its default may lead to another member.
  const portOf = (url: MemberUrl) => ('port' in url ? url.port : url.text);
  const ports = config.listenPeerUrls.map(portOf);
  const advertised = config.initialAdvertisePeerUrls.filter((url) => ports.includes(portOf(url)));
  const urls = urlTexts([...advertised, ...config.listenPeerUrls]);
  return (await firstResponse(urls, (url) => remote.cluster(url, PEER_TIMEOUT_MS)))?.members ?? [];
}

/** The member lists of those that respond. */
async function clusterViews(
  members: readonly ClusterMember[],
  remote: RemoteCluster,
): Promise<FoundCluster[]> {
  const results = await Promise.allSettled(
    members.map(({ peerURLs }) =>
      Promise.any(peerURLs.map((url) => remote.cluster(url, PEER_TIMEOUT_MS))),
    ),
  );
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
}
