/**
 * The rules of `--strict-reconfig-check`: a membership change is rejected if the started members,
 * or the connected members, would not form a quorum afterwards.
 */
import type { MemberId } from '../../base/ids.ts';
import type { Cluster } from './cluster.ts';
import { type ClusterMember, nameOf } from './member.ts';
import type { PeerActivity } from './peer-activity.ts';
import { ServerError } from './server-error.ts';

/** Time for which a member has to be connected to count as healthy. */
const HEALTHY_MS = 5000;

/** During a tie, a follower may lag just because its snapshot is withheld until the quorum needs it. */
export interface Tie {
  readonly leader: MemberId;
  /** The members whose state differs from the local one. */
  readonly differing: ReadonlySet<MemberId>;
  readonly canCatchUp: (id: MemberId) => boolean;
}

/** The inputs for validating a membership change. */
export interface QuorumView {
  readonly cluster: Pick<Cluster, 'members' | 'member' | 'localId'>;
  readonly peers: PeerActivity;
  /** Whether a member's disk keeps up. etcd counts a connected member even if its disk hangs. */
  readonly keepsUp: (id: MemberId) => boolean;
  readonly tie?: Tie | undefined;
  /** Monotonic time. */
  readonly nowMs: number;
}

/**
 * Throws SERVER_NOT_ENOUGH_STARTED or SERVER_UNHEALTHY if the member must not be added. A
 * single-member cluster may always grow. A learner needs only a quorum of connected members,
 * however few have started.
 */
export function checkMayAdd(
  { isLearner }: Pick<ClusterMember, 'isLearner'>,
  view: QuorumView,
): void {
  const voters = votersOf(view);
  const started = countStarted(voters);
  const isAlone = started === 1 && voters.length === 1;
  if (!isLearner && !isAlone) checkStarted(started, voters.length + 1);
  if (voters.length === 1) return;
  if (countConnected(voters, view) < majority(voters.length + 1)) throw unhealthyError();
}

/** Throws SERVER_NOT_ENOUGH_STARTED or SERVER_UNHEALTHY when member `id` must not be removed. */
export function checkMayRemove(id: MemberId, view: QuorumView): void {
  const { cluster, peers, tie } = view;
  if (cluster.member(id)?.isLearner === true) return;
  const voters = votersOf(view);
  const others = voters.filter((voter) => voter.id !== id);
  checkStarted(countStarted(others), others.length);
  // Removing a disconnected member cannot break the active quorum.
  if (id !== cluster.localId && peers.activeSince(id) === undefined) return;
  if (countConnected(voters, view) - 1 < majority(voters.length - 1)) throw unhealthyError();
  // Without a member that does not keep up itself, the cluster is no worse off.
  const synced = others.filter((voter) => view.keepsUp(voter.id));
  if (!view.keepsUp(id) || countConnected(synced, view) >= majority(others.length)) return;
  const able = others.filter(
    (voter) => synced.includes(voter) || tie?.canCatchUp(voter.id) === true,
  );
  if (tie !== undefined && countConnected(able, view) >= majority(others.length))
    return checkSnapshotSource(id, synced, tie);
  const behind = others.filter((voter) => !able.includes(voter)).map(nameOf);
  if (behind.length === 0) throw unhealthyError();
  const text = `fewer than a quorum of members would have synced recent writes; behind or stalled: ${behind.join(', ')}`;
  throw new ServerError('SERVER_UNHEALTHY', text);
}

/** The removal of `id` releases withheld snapshots, which must not spread the state that it has. */
function checkSnapshotSource(
  id: MemberId,
  synced: readonly ClusterMember[],
  { leader, differing }: Tie,
): void {
  const isAlike = (other: MemberId): boolean => differing.has(other) === differing.has(id);
  if (!isAlike(leader) || !synced.some((voter) => isAlike(voter.id))) return;
  const text =
    'members that wait for a snapshot could receive the data of the removed member; first use "etcdctl move-leader" to make a member with the right data the leader';
  throw new ServerError('SERVER_UNHEALTHY', text);
}

/** Throws SERVER_NOT_ENOUGH_STARTED when a learner must not be promoted; it counts as started. */
export function checkMayPromote(view: QuorumView): void {
  const voters = votersOf(view);
  checkStarted(countStarted(voters) + 1, voters.length + 1);
}

/** Returns the reason why the member cannot be replaced, or undefined if it can. */
export function replacementBlocker({ id }: ClusterMember, view: QuorumView): string | undefined {
  if (id === view.cluster.localId || view.peers.activeSince(id) !== undefined)
    return 'it is still running';
  const voters = votersOf(view);
  const synced = voters.filter((voter) => view.keepsUp(voter.id));
  const [healthy, needed] = [countConnected(synced, view), majority(voters.length)];
  if (healthy >= needed) return undefined;
  return `${healthy} of ${voters.length} voters are healthy, and the quorum is ${needed}`;
}

function votersOf({ cluster }: QuorumView): ClusterMember[] {
  return cluster.members.filter(({ isLearner }) => !isLearner);
}

/** A member counts as started if it has a name, from `--initial-cluster` or its own publish. */
function countStarted(members: readonly ClusterMember[]): number {
  return members.filter(({ name }) => name !== '').length;
}

function countConnected(
  members: readonly ClusterMember[],
  { cluster, peers, nowMs }: QuorumView,
): number {
  return members.filter(({ id }) => {
    const sinceMs = peers.activeSince(id);
    return id === cluster.localId || (sinceMs !== undefined && sinceMs < nowMs - HEALTHY_MS);
  }).length;
}

function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

function checkStarted(started: number, count: number): void {
  if (started >= majority(count)) return;
  const text = 'fewer than a quorum of members would be started';
  throw new ServerError('SERVER_NOT_ENOUGH_STARTED', text);
}

function unhealthyError(): ServerError {
  return new ServerError('SERVER_UNHEALTHY', 'fewer than a quorum of members would be connected');
}
