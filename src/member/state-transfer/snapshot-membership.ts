/** Reads the membership from a snapshot's database, and reconciles it with raft's ConfState. */
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile, BboltRow } from '../../bbolt/index.ts';
import type { ConfState } from '../../pb/index.ts';
import { type Membership, membershipOf } from '../cluster/stored-membership.ts';

/** Throws MembershipError for malformed rows. */
export function membershipIn(file: BboltFile): Membership {
  const rows = (name: string): BboltRow[] => {
    const cursor = file.bucket(utf8Bytes(name))?.rows();
    const batches: BboltRow[][] = [];
    for (;;) {
      const batch = cursor?.next(Number.MAX_SAFE_INTEGER) ?? [];
      if (batch.length === 0) return batches.flat();
      batches.push(batch);
    }
  };
  const [members, removed] = [rows('members'), rows('members_removed')];
  return membershipOf({ members, removed, facts: rows('cluster') });
}

/**
 * Returns `membership` corrected to match the ConfState, or undefined if they agree. etcd 3.5
 * relies on its v2 store, and some releases leave removed members in the database, or promoted
 * members as learners. With those rows, this member would reject changes that the others apply.
 */
export function correctedMembership(
  membership: Membership,
  { voters, votersOutgoing, learners }: ConfState,
): Membership | undefined {
  const current = new Set([...voters, ...votersOutgoing, ...learners]);
  const stale = membership.members.filter(
    ({ id, isLearner }) => !current.has(id) || isLearner !== learners.includes(id),
  );
  if (stale.length === 0) return undefined;
  const members = membership.members
    .filter(({ id }) => current.has(id))
    .map((member) => ({ ...member, isLearner: learners.includes(member.id) }));
  const gone = stale.map(({ id }) => id).filter((id) => !current.has(id));
  return { ...membership, members, removed: [...membership.removed, ...gone] };
}
