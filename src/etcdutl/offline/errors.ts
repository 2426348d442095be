/** Errors of commands that work on the files of a stopped member. */
import { CodedError } from '../../base/coded-error.ts';

/**
 * - `OFFLINE_NESTED_BUCKET`: the database has a nested bucket, which etcd never creates
 * - `OFFLINE_REFUSED`: the command would overwrite or mix existing data, or the files are in use or
 * are not a member's
 */
export type OfflineErrorCode = 'OFFLINE_NESTED_BUCKET' | 'OFFLINE_REFUSED';

/** Thrown when a command cannot do its work on the files that it was given. */
export class OfflineError extends CodedError<OfflineErrorCode> {
  override readonly name = 'OfflineError';

  constructor(code: OfflineErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

/** Thrown when another process has the files open. */
export class InUseError extends OfflineError {
  constructor(path: string, cause?: unknown) {
    super('OFFLINE_REFUSED', `${path} is in use by another process`, cause);
  }
}
