/**
 * Member lists from which one may conclude that a member has never run. A restarted etcd serves
 * `/members` while it replays its WAL, and meanwhile lists members as unpublished, or not at all.
 * etcd-ts responds only once it has loaded its data.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RemoteCluster } from '../../../member/data-dir/remote-cluster.ts';
import type { HttpRemoteCluster } from './http-remote-cluster.ts';

/**
 * Nothing at etcd's peer port shows the end of the replay without a quorum. In a young cluster, it ends
 * about 10 ms after the first response.
 */
const REPLAY_MS = 500;

export function afterReplay(remote: HttpRemoteCluster): RemoteCluster {
  return {
    versions: (peerURL, timeoutMs) => remote.versions(peerURL, timeoutMs),
    async cluster(peerURL, timeoutMs) {
      const [found, isEtcdTs] = await Promise.all([
        remote.cluster(peerURL, timeoutMs),
        remote.runsEtcdTs(peerURL, timeoutMs),
      ]);
      if (isEtcdTs) return found;
      await sleep(REPLAY_MS);
      return remote.cluster(peerURL, timeoutMs);
    },
  };
}
