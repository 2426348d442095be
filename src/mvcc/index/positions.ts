/** Positions in the key space and in history, as the key index takes and returns them. */
import type { Revision } from '../../base/ids.ts';

/** Keys in [start, end); `end` undefined = no upper bound. Empty when end <= start. */
export interface KeySpan {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

/** Position of one change in history. */
export interface RevisionPair {
  readonly main: Revision;
  readonly sub: number;
}

export interface StoredRevision extends RevisionPair {
  readonly createMain: Revision;
  readonly version: number;
  readonly tombstone: boolean;
}
