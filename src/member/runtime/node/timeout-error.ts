/**
 * Errors for proposals that time out. They name the likely cause by etcd's rules
 * (`parseProposeCtxErr` in `server/etcdserver/server.go`).
 */
import type { MemberId } from '../../../base/ids.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import { ServerError } from '../../cluster/server-error.ts';

/** The member's view of the cluster at the moment of the timeout. */
export interface TimeoutView {
  /** The leader's ID; 0 when none is known. */
  readonly leader: MemberId;
  /**
   * Monotonic time at which this member last became leader. As in etcd, only a member that won the
   * election itself blames a timeout on the failure of the previous leader.
   */
  readonly leaderSinceMs: number;
  readonly electionTimeoutMs: number;
  readonly cluster: Pick<Cluster, 'members' | 'localId'>;
  readonly peers: PeerActivity;
}

/**
 * The error for a proposal that timed out before raft accepted it, and so is certain not to be
 * applied. Clients see DeadlineExceeded, as from etcd.
 */
export function neverTaken(): ServerError {
  return new ServerError('SERVER_NEVER_TAKEN', 'request timed out before raft accepted it');
}

/**
 * The error for a proposal that raft accepted, and that may still be applied. `startMs` is its
 * monotonic start time. The first case that holds decides:
 *
 * - SERVER_TIMEOUT_LEADER_FAILED: it began less than two election timeouts before this member
 *   became leader.
 * - SERVER_TIMEOUT_CONNECTION_LOST: since it began, a leader has not stayed connected to a
 *   majority, or a follower to its leader.
 * - SERVER_TIMEOUT otherwise, and when no leader is known.
 */
export function timeoutError(startMs: number, view: TimeoutView): ServerError {
  const { leader, leaderSinceMs, electionTimeoutMs, cluster } = view;
  if (startMs > leaderSinceMs - 2 * electionTimeoutMs && startMs < leaderSinceMs) {
    return new ServerError(
      'SERVER_TIMEOUT_LEADER_FAILED',
      'request timed out, possibly because the leader failed',
    );
  }
  const isConnected =
    leader === cluster.localId
      ? connectedSince(startMs, view) > cluster.members.length / 2
      : leader === 0n || isConnectedSince(startMs, leader, view);
  return isConnected
    ? new ServerError('SERVER_TIMEOUT', 'request timed out')
    : new ServerError(
        'SERVER_TIMEOUT_CONNECTION_LOST',
        'request timed out, possibly because peer connections were lost',
      );
}

/** Number of members that have been connected since `startMs`, this one included. */
function connectedSince(startMs: number, view: TimeoutView): number {
  const { members, localId } = view.cluster;
  return members.filter(({ id }) => id === localId || isConnectedSince(startMs, id, view)).length;
}

function isConnectedSince(startMs: number, id: MemberId, { peers }: TimeoutView): boolean {
  const sinceMs = peers.activeSince(id);
  return sinceMs !== undefined && sinceMs < startMs;
}
