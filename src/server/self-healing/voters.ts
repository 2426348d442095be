/** Selects voters from the membership. */
import type { ClusterMember } from '../cluster/member.ts';
import type { Member } from '../member/member.ts';

/** The voting members other than this one: the candidates for a leadership transfer. */
export function otherVoters({ cluster }: Member): ClusterMember[] {
  return cluster.members.filter(({ id, isLearner }) => id !== cluster.localId && !isLearner);
}
