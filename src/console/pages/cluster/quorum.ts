/** Computes how many more failures a cluster tolerates. Learners do not vote, so they never count. */

export interface Quorum {
  readonly voters: number;
  /** The voters that respond. */
  readonly up: number;
  readonly needed: number;
  /** Further failures that leave a quorum; negative if the quorum is lost. */
  readonly spare: number;
}

export function quorumOf(members: readonly { isLearner: boolean; isConnected: boolean }[]): Quorum {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ isConnected }) => isConnected).length;
  const needed = Math.floor(voters.length / 2) + 1;
  return { voters: voters.length, up, needed, spare: up - needed };
}
