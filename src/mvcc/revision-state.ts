/** The current revision and the compact revision, which bound the readable history. */
import { assert } from '../base/assert.ts';
import type { Revision } from '../base/ids.ts';
import { MvccError } from './errors.ts';

/** The revision of an empty store. The first write gets the next one. */
export const REVISION_EMPTY: Revision = 1;
/** The compact revision of a store that was never compacted. */
export const COMPACT_NONE: Revision = -1;

export interface RevisionState {
  /** Main revision of the last write. */
  current: Revision;
  /** Reads below this are rejected. Invariant: compact <= current. */
  compact: Revision;
  /**
   * Whether a suspended write has made some changes of revision `current + 1`. Readers must then
   * look up keys by revision, and not rely on which are live.
   */
  isIndexAhead?: boolean;
}

/** Returns the error for a read at `revision`, or undefined if it is readable. */
export function checkReadable(revision: Revision, state: RevisionState): MvccError | undefined {
  const { current, compact } = state;
  if (revision > current) {
    return new MvccError(
      'MVCC_FUTURE_REVISION',
      `revision ${revision} is newer than the current revision ${current}`,
    );
  }
  if (revision < compact) {
    return new MvccError(
      'MVCC_COMPACTED',
      `revision ${revision} is older than the compact revision ${compact}`,
    );
  }
  return undefined;
}

export function checkRevisionState({ current, compact }: RevisionState): void {
  assert(current >= REVISION_EMPTY, 'the revision must be at least that of an empty store');
  assert(compact >= COMPACT_NONE, 'the compact revision must be at least -1');
  assert(compact <= current, 'the compact revision must not exceed the current revision');
}
