/**
 * Member lists from which one may conclude that a member has never run. A restarted etcd serves
 * `/members` while it replays its WAL, and meanwhile lists members as unpublished that have run.
 * etcd-ts responds only once it has loaded its data.
 *
 * Without a quorum, nothing at etcd's peer port shows the end of the replay. But its raft loop queues
 * all committed entries at once, and pauses only to apply a membership change. So if the list is
 * unchanged after a wait, and after the queued entries have been applied, none is left.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { hasPublished } from '../../../member/cluster/member.ts';
import type { RemoteCluster } from '../../../member/data-dir/remote-cluster.ts';
import { PeerReplayingError } from '../../../member/data-dir/remote-cluster.ts';
import type { HttpRemoteCluster } from './http-remote-cluster.ts';

/** The time allowed for queueing the entries, which are in memory. */
const QUEUE_MS = 500;

/** `cluster` rejects while the peer has entries to apply that may publish a member. */
export function afterReplay(remote: HttpRemoteCluster): RemoteCluster {
  return {
    versions: (peerURL, timeoutMs) => remote.versions(peerURL, timeoutMs),
    async cluster(peerURL, timeoutMs) {
      let [found, isFinal] = await Promise.all([
        remote.cluster(peerURL, timeoutMs),
        remote.runsEtcdTs(peerURL, timeoutMs),
      ]);
      while (!isFinal && !found.members.every(hasPublished)) {
        await sleep(QUEUE_MS);
        await remote.confirmApplied(peerURL, timeoutMs).catch(async (error: unknown) => {
          // An overloaded peer always lags by over a second. A read waits longer, but needs a quorum.
          if (!(await remote.servesRead([peerURL], timeoutMs))) throw new PeerReplayingError(error);
        });
        const next = await remote.cluster(peerURL, timeoutMs);
        isFinal = isDeepStrictEqual(next, found);
        found = next;
      }
      return found;
    },
  };
}
