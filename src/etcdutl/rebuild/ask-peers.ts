/** Asks the old members, at their peer URLs, whether a rebuild would split the cluster or lose writes. */
import type { ClusterId, LogIndex } from '../../base/ids.ts';
import { type ClusterMember, hexId, nameOf } from '../../member/cluster/member.ts';
import { firstResponse } from '../../member/data-dir/remote-cluster.ts';
import { askLogTail } from '../../member/runtime/catch-up/log-tail.ts';
import type { DialTls } from '../../server/client/peer-agents.ts';
import { ExtensionRpcClient } from '../../server/peer/rpc/extension-rpc-client.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';

export interface PeerState {
  readonly member: ClusterMember;
  /** Undefined if it does not respond. */
  readonly cluster?: ClusterId;
  readonly failure?: string;
  /** Whether it has served a linearizable read, which takes a quorum. */
  readonly serves?: boolean;
  /** Undefined for etcd, which does not report it. */
  readonly commit?: LogIndex | undefined;
}

/** `timeoutMs` must outlast an election, since this member may have led until just now. */
export function askPeers(
  peers: readonly ClusterMember[],
  { tls, timeoutMs }: { readonly tls: DialTls; readonly timeoutMs: number },
): Promise<PeerState[]> {
  const remote = new HttpRemoteCluster(tls);
  const ask = async (member: ClusterMember): Promise<PeerState> => {
    const errors: string[] = [];
    const { peerURLs } = member;
    const found = await firstResponse(peerURLs, (url) => remote.cluster(url, timeoutMs), errors);
    if (found === undefined) return { member, failure: errors.join('; ') };
    const serves = await remote.servesRead(peerURLs, timeoutMs);
    const rpc = new ExtensionRpcClient(found.id, timeoutMs, tls);
    const tail = await askLogTail(rpc.callText, member).finally(() => rpc.close());
    return { member, cluster: found.id, serves, commit: tail?.commit };
  };
  return Promise.all(peers.map(ask)).finally(() => remote.close());
}

export function peerText({ member, cluster, failure, serves, commit }: PeerState): string {
  if (cluster === undefined) return `${nameOf(member)}: no response (${failure})`;
  const entries = commit === undefined ? '' : `, committed entry ${commit}`;
  return `${nameOf(member)}: ${serves === true ? 'serves' : 'has no quorum'}, cluster ${hexId(cluster)}${entries}`;
}

/** The member whose own data is rebuilt. */
export interface Survivor {
  readonly cluster: ClusterId;
  readonly isVoter: boolean;
  /** The number of voters in its cluster. */
  readonly voters: number;
  /** The last entry that the rebuild keeps. */
  readonly index: LogIndex;
}

/** Why the rebuild must not proceed (REBUILD-I3). Peers that are already in `newCluster` do not count. */
export function objectToRebuild(
  states: readonly PeerState[],
  newCluster: ClusterId,
  own: Survivor | undefined,
): string | undefined {
  const names = (some: readonly PeerState[]): string =>
    some.map(({ member }) => nameOf(member)).join(', ');
  const serving = states.filter(({ serves, cluster }) => serves === true && cluster !== newCluster);
  if (serving.length > 0)
    return `a quorum still serves at ${names(serving)}, so a rebuild would leave two clusters that accept different writes. Stop those members, or replace this one (etcdutl-ts member replace)`;
  if (own === undefined) return undefined;
  const survivors = states.filter(({ cluster }) => cluster === own.cluster);
  const voters = survivors.filter(({ member }) => !member.isLearner);
  if (voters.length > 0 && voters.length + Number(own.isVoter) > own.voters / 2)
    return `enough voters are left for a quorum, since ${names(voters)} responded. Start this member again, and the cluster recovers without loss`;
  const ahead = survivors.filter(({ commit = 0 }) => commit > own.index);
  if (ahead.length > 0)
    return `this member has the entries up to ${own.index}, and ${names(ahead)} has more. Stop the survivor with the most entries, and rebuild that one`;
  const unknown = survivors.filter(({ commit }) => commit === undefined);
  if (unknown.length === 0) return undefined;
  return `${names(unknown)} is running, and may have more entries than this member's ${own.index}. Compare its raft index in etcdctl endpoint status, and stop it`;
}
