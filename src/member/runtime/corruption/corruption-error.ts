import { CodedError } from '../../../base/coded-error.ts';

export type CorruptionErrorCode =
  /** The state of this member differs from those of the others. */
  | 'CORRUPTION_FOUND'
  /** A peer has no hash for the revision, as it has compacted it. */
  | 'CORRUPTION_PEER_COMPACTED'
  /** A peer has no hash for the revision, as it has not applied it yet. */
  | 'CORRUPTION_PEER_BEHIND'
  /** The responding peer belongs to another cluster. */
  | 'CORRUPTION_OTHER_CLUSTER'
  /** The peer's response contains no valid hash. */
  | 'CORRUPTION_NO_HASH';

/** Thrown when members hold different states, or cannot be compared. */
export class CorruptionError extends CodedError<CorruptionErrorCode> {
  override readonly name = 'CorruptionError';

  constructor(code: CorruptionErrorCode, message: string) {
    super(code, message);
  }
}
