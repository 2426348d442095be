/** The metadata in a snapshot's `meta` bucket: index, term, ConfState and storage version. */
import { readU64Be } from '../../base/bytes.ts';
import type { LogIndex, Term } from '../../base/ids.ts';
import { utf8Text } from '../../base/utf8.ts';
import { MetaKey } from '../../mvcc/index.ts';
import type { ConfState, SnapshotMetadata } from '../../pb/index.ts';
import { parseConfState } from '../apply/conf-state-json.ts';
import { SnapshotError } from './snapshot-error.ts';

export interface SnapshotFacts {
  /** The consistent index. At least 1, except that {@link readAnyFacts} may return 0. */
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

/** Like {@link readFacts}, but returns index 0 for a snapshot without a consistent index. */
export function readAnyFacts(rows: readonly (Uint8Array | undefined)[]): SnapshotFacts {
  const [indexRow, termRow, confState, storageVersion] = rows;
  return {
    index: counter(indexRow) ?? 0,
    term: counter(termRow),
    confState: confState === undefined ? undefined : parseConfState(confState),
    storageVersion: storageVersion === undefined ? undefined : text(storageVersion),
  };
}

/** Builds the raft metadata for a local snapshot. Throws SNAPSHOT_NO_CONF_STATE. */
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
 * Builds the raft metadata for a received snapshot; `claimed` comes from its MsgSnap. Throws
 * SNAPSHOT_OTHER_INDEX if their indexes differ, as the raft log would not continue where the
 * backend ends. The ConfState is taken from the message: etcd before 3.5 stored none in its
 * database, and a database restored by etcdutl keeps the old cluster's until the next membership
 * change.
 */
export function receivedMetadata(
  facts: SnapshotFacts,
  claimed: SnapshotMetadata,
): SnapshotMetadata {
  const { index, term = claimed.term } = facts;
  if (index === claimed.index) return { index, term, confState: claimed.confState };
  const message = `the received database has consistent index ${index}, but its raft snapshot has index ${claimed.index}`;
  throw new SnapshotError('SNAPSHOT_OTHER_INDEX', message);
}

function counter(row: Uint8Array | undefined): number | undefined {
  if (row === undefined) return undefined;
  const value = row.length === 8 ? readU64Be(row, 0) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw badMetaRow();
  return value;
}

function text(row: Uint8Array): string {
  const decoded = utf8Text(row);
  if (decoded === undefined) throw badMetaRow();
  return decoded;
}

function badMetaRow(): SnapshotError {
  return new SnapshotError('SNAPSHOT_BAD_ROW', "failed to decode the snapshot's meta bucket");
}
