/** Counts the voters among some members. Learners do not vote, so they never count. */

export interface Quorum {
  readonly voters: number;
  /** The voters that respond. */
  readonly up: number;
  /** The voters that respond, and have synced recent writes. */
  readonly synced: number;
  readonly needed: number;
}

export function quorumOf(
  members: readonly { isLearner: boolean; isConnected: boolean; isSynced: boolean }[],
): Quorum {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ isConnected }) => isConnected);
  const synced = up.filter(({ isSynced }) => isSynced).length;
  return {
    voters: voters.length,
    up: up.length,
    synced,
    needed: Math.floor(voters.length / 2) + 1,
  };
}
