/** Reads the membership of a snapshot: from its database, and from its raft message. */
import type { MemberId } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile, BboltRow } from '../../bbolt/index.ts';
import type { ConfState, Snapshot } from '../../pb/index.ts';
import { type Membership, membershipOf } from '../cluster/stored-membership.ts';
import { readV2Store } from '../cluster/v2-store.ts';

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
 * The membership to store with a received snapshot whose database has the rows `stored`. etcd 3.5
 * relies on the v2 store in the message, and neglects those rows: after a restore or a change, they
 * can have old URLs, lack members, or list a live member as removed. Throws SERVER_START_REFUSED
 * if the v2 store is malformed.
 */
export function receivedMembership(stored: Membership, { data, metadata }: Snapshot): Membership {
  const sent = data === undefined || data.length === 0 ? stored : readV2Store(data).membership;
  return { ...matching(sent, metadata.confState), version: sent.version ?? stored.version };
}

/** The members that raft's ConfState has, voters and learners. */
export function idsIn({ voters, votersOutgoing, learners }: ConfState): ReadonlySet<MemberId> {
  return new Set([...voters, ...votersOutgoing, ...learners]);
}

/** A sender that was upgraded from 3.5 may still list removed members, or voters as learners. */
function matching(membership: Membership, confState: ConfState): Membership {
  const current = idsIn(confState);
  const members = membership.members
    .filter(({ id }) => current.has(id))
    .map((member) => ({ ...member, isLearner: confState.learners.includes(member.id) }));
  const known = [...membership.removed, ...membership.members.map(({ id }) => id)];
  return { ...membership, members, removed: known.filter((id) => !current.has(id)) };
}
