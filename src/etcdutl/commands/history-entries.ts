/** Merges the versions that the cluster has with the compacted writes that the audit logs have. */
import { EMPTY_BYTES, latin1 } from '../../base/bytes.ts';
import type { AuditedChange, AuditedWrite, FindAuthorsResponse } from '../../pb/index.ts';
import type { KeyVersion } from '../restore/key-versions.ts';

export interface HistoryEntry {
  readonly source: 'store' | 'audit log';
  readonly revision: number;
  /** `put` or `delete`, followed by `?` if it may not have run. */
  readonly change: string;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly bytes: number | undefined;
  readonly value: Uint8Array | undefined;
  readonly lease: bigint;
  readonly author: AuditedChange | undefined;
}

/** Newest first. */
export function historyEntries(
  versions: readonly KeyVersion[],
  { changes, writes }: FindAuthorsResponse,
): HistoryEntry[] {
  const authors = new Map(changes.map((change) => [change.revision, change]));
  const stored = versions.map((version) => storedEntry(version, authors.get(version.revision)));
  const known = new Set(stored.map(idOf));
  const logged = writes.map(loggedEntry).filter((entry) => !known.has(idOf(entry)));
  return [...stored, ...logged].sort((a, b) => b.revision - a.revision);
}

function idOf({ revision, key }: HistoryEntry): string {
  return `${revision} ${latin1(key)}`;
}

function storedEntry(
  { key, revision, isDelete, row }: KeyVersion,
  author: AuditedChange | undefined,
): HistoryEntry {
  const value = isDelete ? undefined : row?.value;
  return {
    source: 'store',
    revision,
    change: isDelete ? 'delete' : 'put',
    key,
    rangeEnd: EMPTY_BYTES,
    bytes: value?.length,
    value,
    lease: row?.lease ?? 0n,
    author,
  };
}

function loggedEntry(write: AuditedWrite): HistoryEntry {
  const { change: author, key, rangeEnd, isDelete, isUncertain, valueSize, lease } = write;
  return {
    source: 'audit log',
    revision: author?.revision ?? 0,
    change: `${isDelete ? 'delete' : 'put'}${isUncertain ? '?' : ''}`,
    key,
    rangeEnd,
    bytes: valueSize < 0 ? undefined : valueSize,
    value: undefined,
    lease,
    author,
  };
}
