/** Reads and writes the membership rows of the backend. */
import { equalBytes } from '../../base/bytes.ts';
import type { MemberId } from '../../base/ids.ts';
import {
  type Backend,
  type BackendCursor,
  type BackendRow,
  type BackendView,
  Bucket,
} from '../../base/ports/backend.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import { parseDowngrade } from './downgrade.ts';
import { type ClusterMember, hexId, memberJson, parseMember, plain } from './member.ts';
import { MembershipError } from './membership-error.ts';

export const CLUSTER_VERSION_KEY: Uint8Array = utf8Bytes('clusterVersion');
export const DOWNGRADE_KEY: Uint8Array = utf8Bytes('downgrade');
/** The value of every row in the bucket of removed members. */
export const REMOVED_VALUE: Uint8Array = utf8Bytes('removed');
const SCAN_ROWS = 256;

export interface Membership {
  readonly members: readonly ClusterMember[];
  readonly removed: readonly MemberId[];
  /** The cluster version, `"3.7.0"`; undefined until the cluster has decided. */
  readonly version: string | undefined;
  /** The target version of the downgrade in progress, such as `"3.5.0"`, if any. */
  readonly downgradeTarget: string | undefined;
}

/** Reads the membership, from `view` if given. Throws MembershipError for malformed rows. */
export async function storedMembership(
  backend: Pick<Backend, 'scan'>,
  view?: BackendView,
): Promise<Membership> {
  return membershipOf({
    members: await allRows(backend, Bucket.members, view),
    removed: await allRows(backend, Bucket.membersRemoved, view),
    facts: await allRows(backend, Bucket.cluster, view),
  });
}

/** The membership in the rows of the buckets `members`, `members_removed` and `cluster`. */
export function membershipOf({
  members,
  removed,
  facts,
}: Readonly<Record<'members' | 'removed' | 'facts', readonly BackendRow[]>>): Membership {
  const version = textAt(facts, CLUSTER_VERSION_KEY);
  const downgrade = textAt(facts, DOWNGRADE_KEY);
  return {
    members: members.map(memberOf),
    removed: removed.map(({ key }) => idOf(key)),
    version,
    downgradeTarget: downgrade === undefined ? undefined : parseDowngrade(downgrade),
  };
}

/** Writes the members, removed IDs and cluster version, for {@link storedMembership} to read. */
export function writeMembership(
  writer: BucketWriter,
  { members, removed, version }: Membership,
): void {
  for (const member of members) {
    writer.put(Bucket.members, utf8Bytes(hexId(member.id)), utf8Bytes(memberJson(member)));
  }
  for (const id of removed) {
    writer.put(Bucket.membersRemoved, utf8Bytes(hexId(id)), REMOVED_VALUE);
  }
  if (version !== undefined) {
    writer.put(Bucket.cluster, CLUSTER_VERSION_KEY, utf8Bytes(version));
  }
}

/** Whether a row is one of those that {@link writeMembership} writes. */
export function isMembershipRow(bucket: Bucket, key: Uint8Array): boolean {
  if (bucket === Bucket.cluster) return equalBytes(key, CLUSTER_VERSION_KEY);
  return bucket === Bucket.members || bucket === Bucket.membersRemoved;
}

/** Parses a row key, which is a member ID in hex. */
function idOf(key: Uint8Array): MemberId {
  const text = rowText(key);
  if (/^[0-9a-f]{1,16}$/.test(text)) return BigInt(`0x${text}`);
  throw new MembershipError('MEMBERSHIP_BAD_JSON', `invalid member ID in the backend: ${text}`);
}

function memberOf({ key, value }: BackendRow): ClusterMember {
  const member = plain(parseMember(rowText(value)));
  const id = idOf(key);
  if (id === member.id) return member;
  const text = `the backend's record for member ${hexId(id)} has the ID ${hexId(member.id)}`;
  throw new MembershipError('MEMBERSHIP_BAD_JSON', text);
}

function textAt(rows: readonly BackendRow[], key: Uint8Array): string | undefined {
  const row = rows.find((found) => equalBytes(found.key, key));
  return row === undefined ? undefined : rowText(row.value);
}

/** Reads all rows of a small bucket, from `view` if given. */
export async function allRows(
  backend: Pick<Backend, 'scan'>,
  bucket: Bucket,
  view?: BackendView,
): Promise<BackendRow[]> {
  const cursor = backend.scan(view === undefined ? { bucket } : { bucket, view });
  const rows: BackendRow[] = [];
  await visitRows(cursor, (row) => void rows.push(row));
  return rows;
}

/** Reads the cursor to its end, holding few rows at a time, and closes it. */
export async function visitRows(
  cursor: BackendCursor,
  visit: (row: BackendRow) => void,
): Promise<void> {
  try {
    for (;;) {
      const slice = await cursor.next(SCAN_ROWS);
      if (slice.length === 0) return;
      for (const row of slice) visit(row);
    }
  } finally {
    await cursor.close();
  }
}

export function rowText(bytes: Uint8Array): string {
  const decoded = utf8Text(bytes);
  if (decoded === undefined) {
    throw new MembershipError('MEMBERSHIP_BAD_JSON', 'membership row is not valid UTF-8');
  }
  return decoded;
}
