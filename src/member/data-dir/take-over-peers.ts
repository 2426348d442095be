/** What decides whether a member may take over etcd's data while other members still run etcd. */
import type { MemberId } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';
import { AlarmMember } from '../../pb/index.ts';
import type { ClusterFacts } from '../cluster/apply-differences.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { Membership } from '../cluster/stored-membership.ts';

const ALARMS_READ_MAX = 100;

export function clusterFactsIn(file: BboltFile): ClusterFacts {
  const enabled = file.bucket(utf8Bytes('auth'))?.get(utf8Bytes('authEnabled'));
  const alarms = file.bucket(utf8Bytes('alarm'))?.rows().next(ALARMS_READ_MAX) ?? [];
  return {
    isAuthEnabled: enabled?.[0] === 1,
    alarms: alarms.map(({ key }) => AlarmMember.decode(key)),
  };
}

/** The other members, if `local` is a voter. A learner's data can harm no one, so it gets none. */
export function votersPeers(local: MemberId, { members }: Membership): ClusterMember[] {
  const isVoter = members.some(({ id, isLearner }) => id === local && !isLearner);
  return isVoter ? members.filter(({ id }) => id !== local) : [];
}
