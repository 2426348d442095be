/** Chooses the voter to which a leader transfers leadership, whatever the reason for the transfer. */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import type { RaftStatusView } from '../node/raft-status-view.ts';

export interface LeaderView {
  readonly raft: { readonly status: RaftStatusView };
  readonly cluster: { readonly members: readonly ClusterMember[] };
}
type Peers = Pick<PeerActivity, 'activeSince'>;

export interface SuccessorCriteria {
  /** Whether a connected voter qualifies; by default, each does. */
  readonly accepts?: (id: MemberId, match: LogIndex) => boolean;
  readonly latencyMs?: (id: MemberId) => number;
  /** Among voters that are equally quick, the highest rank is chosen. */
  readonly rank?: ((id: MemberId) => number) | undefined;
  /** If set, nobody is chosen unless the qualified voters make a quorum. */
  readonly quorum?: 'without leader' | 'with leader';
  /** The targets of earlier transfers that failed, in order. */
  readonly tried?: readonly MemberId[];
}

export function connectedVoters({ raft, cluster }: LeaderView, peers: Peers): ClusterMember[] {
  return cluster.members.filter(
    ({ id, isLearner }) =>
      !isLearner && id !== raft.status.id && peers.activeSince(id) !== undefined,
  );
}

export function chooseSuccessor(
  leader: LeaderView,
  peers: Peers,
  {
    accepts = () => true,
    latencyMs = () => 0,
    rank = () => 0,
    quorum,
    tried = [],
  }: SuccessorCriteria = {},
): ClusterMember | undefined {
  const { raft, cluster } = leader;
  const match = (id: MemberId): LogIndex => raft.status.progressOf(id)?.match ?? 0;
  // A voter that is probed, or needs a snapshot, may not catch up before raft aborts the transfer.
  const lags = (id: MemberId): number => Number(raft.status.progressOf(id)?.state !== 'replicate');
  const qualified = connectedVoters(leader, peers).filter(({ id }) => accepts(id, match(id)));
  const votes = qualified.length + Number(quorum === 'with leader');
  const voters = cluster.members.filter(({ isLearner }) => !isLearner).length;
  if (quorum !== undefined && 2 * votes <= voters) return undefined;
  return qualified.sort(
    ({ id: a }, { id: b }) =>
      tried.lastIndexOf(a) - tried.lastIndexOf(b) ||
      lags(a) - lags(b) ||
      latencyMs(a) - latencyMs(b) ||
      rank(b) - rank(a) ||
      match(b) - match(a) ||
      (peers.activeSince(a) ?? 0) - (peers.activeSince(b) ?? 0),
  )[0];
}
