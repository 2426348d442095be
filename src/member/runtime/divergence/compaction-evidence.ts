/**
 * What the members' last compactions show about their values, which summaries omit (DIVERGE-I9). Pure.
 *
 * The hash covers the rows that the compaction has kept. etcd's also covers those that it has removed,
 * and would stop a member for a difference that no longer exists.
 */
import type { RevisionHash } from '../../../mvcc/index.ts';

/** The field names are on the wire. */
export interface CompactionEvidence extends RevisionHash {
  /** Whether the state came from a snapshot, and no hash has confirmed its values since. */
  readonly isCopy: boolean;
}

/** Validates the `compaction` of a peer's response, which may be missing. */
export function isCompactionEvidence(
  given: Partial<CompactionEvidence> | null | undefined,
): boolean {
  if (given === undefined) return true;
  return (
    typeof given?.isCopy === 'boolean' &&
    [given.compactRevision, given.revision, given.hash].every(Number.isInteger)
  );
}

/** Undefined unless both members have a hash, and their compactions had the same range. */
export function haveSameValues(
  own: RevisionHash | undefined,
  peer: RevisionHash | undefined,
): boolean | undefined {
  if (own === undefined || peer === undefined) return undefined;
  if (own.revision !== peer.revision || own.compactRevision !== peer.compactRevision)
    return undefined;
  return own.hash === peer.hash;
}
