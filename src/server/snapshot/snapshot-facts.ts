/** The facts in bucket `meta` of a snapshot: how far it goes, who votes, and its schema. */
import { readU64Be } from '../../base/bytes.ts';
import type { LogIndex, Term } from '../../base/ids.ts';
import { utf8Text } from '../../base/utf8.ts';
import { MetaKey } from '../../mvcc/index.ts';
import type { ConfState, SnapshotMetadata } from '../../pb/index.ts';
import { parseConfState } from '../apply/conf-state-json.ts';
import { SnapshotError } from './snapshot-error.ts';

export interface SnapshotFacts {
  /** Raft index of the last entry in the snapshot; at least 1, unless said otherwise. */
  readonly index: LogIndex;
  /** Term of that entry; undefined when not stored (etcd before 3.5). */
  readonly term: Term | undefined;
  /** The voting configuration at that entry; undefined when not stored (etcd before 3.5). */
  readonly confState: ConfState | undefined;
  /** Version of the schema, `3.7.0`; undefined when not stored (etcd before 3.6). */
  readonly storageVersion: string | undefined;
}

/** The rows of `meta` that {@link readFacts} is given, in this order. */
export const FACT_KEYS: readonly Uint8Array[] = [
  MetaKey.consistentIndex,
  MetaKey.term,
  MetaKey.confState,
  MetaKey.storageVersion,
];

/** Throws SnapshotError for a snapshot without an index, and for rows that cannot be decoded. */
export function readFacts(rows: readonly (Uint8Array | undefined)[]): SnapshotFacts {
  const facts = readAnyFacts(rows);
  if (facts.index > 0) return facts;
  throw new SnapshotError('SNAPSHOT_NO_INDEX', 'the snapshot has no consistent index');
}

/** As {@link readFacts}, with index 0 for a snapshot that does not say which entry it ends with. */
export function readAnyFacts(rows: readonly (Uint8Array | undefined)[]): SnapshotFacts {
  const [indexRow, termRow, confState, storageVersion] = rows;
  return {
    index: counter(indexRow) ?? 0,
    term: counter(termRow),
    confState: confState === undefined ? undefined : parseConfState(confState),
    storageVersion: storageVersion === undefined ? undefined : text(storageVersion),
  };
}

/** The place of a state of ours in the log, as raft wants it. Throws SNAPSHOT_NO_CONF_STATE. */
export function placeOf({ index, term, confState }: SnapshotFacts): SnapshotMetadata {
  if (term === undefined || confState === undefined) {
    throw new SnapshotError(
      'SNAPSHOT_NO_CONF_STATE',
      `the snapshot at index ${index} has no term, or no voting members`,
    );
  }
  return { index, term, confState };
}

/**
 * The place in the log of a snapshot that came with a message for `claimed`. Throws
 * SNAPSHOT_OTHER_INDEX unless both name one entry: the log would begin behind another entry than
 * the state ends with. The voters are those of the message: etcd before 3.5 stored none in its
 * database, and a database that etcdutl has restored keeps the voters of its former cluster until
 * the next change of membership.
 */
export function placeOfReceived(facts: SnapshotFacts, claimed: SnapshotMetadata): SnapshotMetadata {
  const { index, term = claimed.term } = facts;
  if (index === claimed.index) return { index, term, confState: claimed.confState };
  const message = `the received database has consistent index ${index}, but its raft snapshot has index ${claimed.index}`;
  throw new SnapshotError('SNAPSHOT_OTHER_INDEX', message);
}

function counter(row: Uint8Array | undefined): number | undefined {
  if (row === undefined) return undefined;
  const value = row.length === 8 ? readU64Be(row, 0) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw bad();
  return value;
}

function text(row: Uint8Array): string {
  const decoded = utf8Text(row);
  if (decoded === undefined) throw bad();
  return decoded;
}

function bad(): SnapshotError {
  return new SnapshotError('SNAPSHOT_BAD_ROW', "failed to decode the snapshot's meta bucket");
}
