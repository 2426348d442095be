/** The members whose state and disk count in a decision. */
import type { ClusterMember } from '../cluster/member.ts';
import type { Member } from '../member/member.ts';

export function otherVoters({ cluster }: Member): ClusterMember[] {
  return cluster.members.filter(({ id, isLearner }) => id !== cluster.localId && !isLearner);
}
