/**
 * Tells of promoted learners when a data directory of etcd is taken over, as etcd 3.6 does when it starts
 * on one: the database of 3.5 may have them as learners still. The log and the newest .snap are right.
 */
import type { MemberId } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';
import { attributesText, type ClusterMember, hexId, parseMember } from '../cluster/member.ts';
import { MembershipError } from '../cluster/membership-error.ts';
import { type Membership, rowText } from '../cluster/stored-membership.ts';
import type { MembershipReplay } from './membership-replay.ts';

/** Rows that are read at a time; few clusters have more members. */
const ROWS = 256;

export interface Promotions {
  /** The members at the newest .snap. */
  readonly began: Membership;
  /** The members at the last entry of the database. */
  readonly membership: Membership;
  /** The learners that entries in between have promoted. */
  readonly promoted: readonly MemberId[];
}

export function logPromotions(
  { cluster }: Pick<MembershipReplay, 'cluster'>,
  database: BboltFile,
  { began, membership, promoted }: Promotions,
  logger: Logger,
): void {
  const stale = learnersIn(database);
  const ids = { 'cluster-id': hexId(cluster.id), 'local-member-id': hexId(cluster.localId) };
  const votedBefore = new Set(began.members.filter(isVoter).map(({ id }) => id));
  for (const member of membership.members.filter(isVoter)) {
    const fields = { member: memberText(member) };
    if (stale.has(member.id) && votedBefore.has(member.id)) {
      logger.warn('Syncing member in v3store', fields);
    } else if (!promoted.includes(member.id)) continue;
    else if (stale.has(member.id)) {
      logger.info('Forcibly apply member promotion request in v3store', fields);
    } else {
      const id = { 'promoted-member-id': hexId(member.id) };
      logger.info('ignore already promoted member in v3store', { ...ids, ...id });
    }
  }
}

function isVoter({ isLearner }: ClusterMember): boolean {
  return !isLearner;
}

/** Ids of the learners in the database. Rows that cannot be read count for nothing: the log decides. */
function learnersIn(database: BboltFile): ReadonlySet<MemberId> {
  const rows = database.bucket(utf8Bytes('members'))?.rows().next(ROWS) ?? [];
  const learners = new Set<MemberId>();
  for (const { value } of rows) {
    try {
      const { id, isLearner } = parseMember(rowText(value));
      if (isLearner) learners.add(id);
    } catch (error) {
      if (!(error instanceof MembershipError)) throw error;
    }
  }
  return learners;
}

/** The member as Go prints it. */
function memberText(member: ClusterMember): string {
  const { id, peerURLs, isLearner } = member;
  const raft = `{PeerURLs:[${peerURLs.join(' ')}] IsLearner:${isLearner}}`;
  return `{ID:${hexId(id)} RaftAttributes:${raft} Attributes:${attributesText(member)}}`;
}
