/** What a member asks its peers that may run etcd. */
import {
  applyDifference,
  type ClusterFacts,
  dependsOnReleases,
  type EtcdPeer,
} from '../../cluster/apply-differences.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { startRefused } from '../../cluster/server-error.ts';

/** Neither method rejects. */
export interface EtcdQueries {
  /** Those of `members` that respond and run etcd. */
  releases(members: readonly ClusterMember[]): Promise<EtcdPeer[]>;
  /** The member list of `member`; undefined if it does not respond. */
  members(member: ClusterMember): Promise<readonly ClusterMember[] | undefined>;
}

/**
 * Rejects with SERVER_START_REFUSED if a new voter's data would diverge from that of `others`.
 * `moreRemedy` follows the remedy.
 */
export async function checkNewVoter(
  facts: ClusterFacts,
  others: readonly ClusterMember[],
  queries: Pick<EtcdQueries, 'releases'>,
  moreRemedy = '',
): Promise<void> {
  if (!dependsOnReleases(facts)) return;
  const found = applyDifference(facts, await queries.releases(others));
  if (found !== undefined) throw startRefused(found.cause, found.remedy + moreRemedy);
}
