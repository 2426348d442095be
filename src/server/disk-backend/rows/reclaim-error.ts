/** Defragmentation errors that leave the backend intact, and so must not be fatal to the member. */
import { InvariantError } from '../../../base/assert.ts';
import { messageOf } from '../../../base/error-text.ts';
import { BackendError, isNoSpace } from '../../../base/ports/backend.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import { asFileError } from '../../platform/files/node-file-system.ts';

/** BACKEND_NO_SPACE for a full disk or an exceeded disk quota, else the underlying FileError. */
export function reclaimError(error: unknown): BackendError | FileError {
  if (error instanceof InvariantError) throw error;
  const cause = error instanceof BackendError ? error.cause : error;
  const failed = cause instanceof FileError ? cause : asFileError('write', 'a row file', cause);
  if (failed.code !== 'FILE_NO_SPACE') return failed;
  return new BackendError('BACKEND_NO_SPACE', messageOf(failed), failed);
}

/** Whether `error` is of a kind that {@link reclaimError} returns. */
export function isReclaimError(error: unknown): boolean {
  return isNoSpace(error) || error instanceof FileError;
}
