import type { EtcdPeer } from '../../../member/cluster/apply-differences.ts';
import type { ClusterMember } from '../../../member/cluster/member.ts';
import { firstResponse } from '../../../member/data-dir/remote-cluster.ts';
import type { EtcdQueries } from '../../../member/runtime/etcd-peers/etcd-queries.ts';
import type { HttpRemoteCluster } from './http-remote-cluster.ts';

/** Well below etcdctl's timeout of 5 s, so that a frozen peer does not fail `auth enable`. */
const TIMEOUT_MS = 2000;

export function etcdQueries(remote: HttpRemoteCluster): EtcdQueries {
  const releaseOf = async (member: ClusterMember, url: string): Promise<EtcdPeer[]> => {
    const { server: release } = await remote.versions(url, TIMEOUT_MS);
    // With `--max-cluster-version`, etcd-ts reports patch 0 of that version.
    const isOwn = release.endsWith('.0') && (await remote.runsEtcdTs(url, TIMEOUT_MS));
    return isOwn ? [] : [{ member, release }];
  };
  return {
    releases: async (members) => {
      const asked = members.map((member) =>
        Promise.any(member.peerURLs.map((url) => releaseOf(member, url))).catch(() => []),
      );
      return (await Promise.all(asked)).flat();
    },
    members: async ({ peerURLs }) =>
      (await firstResponse(peerURLs, (url) => remote.cluster(url, TIMEOUT_MS)))?.members,
  };
}
