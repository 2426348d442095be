/** Edits that set the membership and the consistent index of a copied database. */
import { writeU64Be } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { confStateJson } from '../../member/apply/conf-state-json.ts';
import { type ClusterMember, hexId, memberJson } from '../../member/cluster/member.ts';
import type { BucketEdit, DatabaseEdits } from '../../member/state-transfer/write-database.ts';
import { MetaKey } from '../../mvcc/index.ts';
import type { SnapshotMetadata } from '../../pb/index.ts';

/** Replaces the member list with `members`, and clears the list of removed members. */
export function membershipEdits(members: readonly ClusterMember[]): DatabaseEdits {
  const rows = members.map((member) => ({
    key: utf8Bytes(hexId(member.id)),
    value: utf8Bytes(memberJson(member)),
  }));
  return new Map<string, BucketEdit>([
    ['members', { without: 'all', put: rows }],
    ['members_removed', { without: 'all' }],
  ]);
}

/** Sets the consistent index, term and ConfState in the `meta` bucket. */
export function appliedIndexRows({ index, term, confState }: SnapshotMetadata): BucketEdit {
  return {
    put: [
      { key: MetaKey.consistentIndex, value: counter(index) },
      { key: MetaKey.term, value: counter(term) },
      { key: MetaKey.confState, value: confStateJson(confState) },
    ],
  };
}

function counter(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  writeU64Be(bytes, 0, value);
  return bytes;
}
