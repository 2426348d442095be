/** The errors that the store returns for a request. */
import { CodedError } from '../base/coded-error.ts';

export type MvccErrorCode =
  /** A request, nested request or compare without a key. */
  | 'MVCC_EMPTY_KEY'
  /** ignore_value together with a value. */
  | 'MVCC_VALUE_PROVIDED'
  /** ignore_lease together with a lease. */
  | 'MVCC_LEASE_PROVIDED'
  /** Sort order or target outside its enum. */
  | 'MVCC_INVALID_SORT_OPTION'
  /** A RangeStream request with a sort order other than ascending by key. */
  | 'MVCC_STREAM_SORTED'
  /** A RangeStream request with a revision filter. */
  | 'MVCC_STREAM_FILTERED'
  /** A txn, or one nested in it, beyond the limit on operations. */
  | 'MVCC_TOO_MANY_OPS'
  /** Two puts of one key, or a put and a delete of it, that could both run in one txn. */
  | 'MVCC_DUPLICATE_KEY'
  /** ignore_value or ignore_lease on a key that does not exist; an empty txn operation. */
  | 'MVCC_KEY_NOT_FOUND'
  | 'MVCC_LEASE_NOT_FOUND'
  /** The requested revision is below the compact revision. */
  | 'MVCC_COMPACTED'
  /** The requested revision is above the current revision. */
  | 'MVCC_FUTURE_REVISION'
  /** The limit on reads that wait for the disk is reached. */
  | 'MVCC_TOO_MANY_READS'
  /** The caller cancelled the read. */
  | 'MVCC_CANCELLED'
  /** The store is closing or closed, and aborted the operation. */
  | 'MVCC_CLOSED';

/**
 * Returned (not thrown, see {@link OrMvccError}) when a request cannot be served. A failing request
 * changed nothing, and fails in the same way on every member that applies it.
 */
export class MvccError extends CodedError<MvccErrorCode> {
  override readonly name = 'MvccError';

  constructor(code: MvccErrorCode, message: string) {
    super(code, message);
  }
}

/**
 * A request's result or its error. The error is returned, never thrown, because apply continues.
 */
export type OrMvccError<T> = T | MvccError;

export function cancelled(): MvccError {
  return new MvccError('MVCC_CANCELLED', 'the caller no longer waits');
}
