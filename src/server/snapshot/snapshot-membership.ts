/** The membership in the database of a snapshot, and its correction by raft's configuration. */
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile, BboltRow } from '../../bbolt/index.ts';
import type { ConfState } from '../../pb/index.ts';
import { type Membership, membershipOf } from '../cluster/stored-membership.ts';

/** Throws MembershipError. */
export function membershipIn(file: BboltFile): Membership {
  const rows = (name: string): BboltRow[] =>
    file.bucket(utf8Bytes(name))?.rows().next(Number.MAX_SAFE_INTEGER) ?? [];
  const [members, removed] = [rows('members'), rows('members_removed')];
  return membershipOf({ members, removed, facts: rows('cluster') });
}

/**
 * `membership` as `confState` has it; undefined if they agree. etcd 3.5 goes by its v2 store, and
 * some of its releases leave removed members in the database, and promoted ones as learners. With
 * those rows, this member would reject membership changes that the other members apply.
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
