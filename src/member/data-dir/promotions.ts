/**
 * Logs promoted learners during an in-place migration, as etcd 3.6 does at startup. A 3.5 database
 * may still list them as learners; the WAL and the newest .snap file are authoritative.
 */
import type { MemberId } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';
import { attributesText, type ClusterMember, hexId, parseMember } from '../cluster/member.ts';
import { MembershipError } from '../cluster/membership-error.ts';
import { type Membership, rowText } from '../cluster/stored-membership.ts';
import type { MembershipReplay } from './membership-replay.ts';

/** Maximum number of member rows to read. Few clusters have more members. */
const ROWS = 256;

export interface Promotions {
  /** The members at the newest .snap. */
  readonly atSnapshot: Membership;
  /** The members at the last entry of the database. */
  readonly membership: Membership;
  /** The learners that entries in between have promoted. */
  readonly promoted: readonly MemberId[];
}

export function logPromotions(
  { cluster }: Pick<MembershipReplay, 'cluster'>,
  database: BboltFile,
  { atSnapshot, membership, promoted }: Promotions,
  logger: Logger,
): void {
  const stale = learnersIn(database);
  const ids = { 'cluster-id': hexId(cluster.id), 'local-member-id': hexId(cluster.localId) };
  const votedBefore = new Set(atSnapshot.members.filter(isVoter).map(({ id }) => id));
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

/**
 * IDs of the learners in the database. Malformed rows are skipped, since the WAL is authoritative.
 */
export function learnersIn(database: BboltFile): ReadonlySet<MemberId> {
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
