/** Translates the errors of package `level` into BackendErrors. */
import { BackendError, type BackendErrorCode } from '../../base/ports/backend.ts';

export function openError(error: unknown, directory: string): BackendError {
  // The error is always LEVEL_DATABASE_NOT_OPEN; its cause says why.
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
  if (levelCode(cause) === 'LEVEL_LOCKED') return lockedError(directory, cause);
  const failed = backendError(cause);
  return new BackendError(failed.code, `cannot open ${directory}: ${failed.message}`, cause);
}

/** Adds the name of the failed `operation`, which LevelDB's message lacks. */
function operationError(operation: string, error: unknown): BackendError {
  if (error instanceof BackendError) return error;
  const { code, message } = backendError(error);
  const isClosed = code === 'BACKEND_CLOSED';
  return new BackendError(code, isClosed ? message : `backend: ${operation}: ${message}`, error);
}

export function lockedError(directory: string, cause?: unknown): BackendError {
  return new BackendError('BACKEND_LOCKED', `${directory} is in use by another process`, cause);
}

export function backendError(error: unknown): BackendError {
  if (error instanceof BackendError) return error;
  const message = error instanceof Error ? error.message : String(error);
  return new BackendError(errorCode(levelCode(error), message), message, error);
}

function errorCode(level: string | undefined, message: string): BackendErrorCode {
  switch (level) {
    case 'LEVEL_LOCKED':
      return 'BACKEND_LOCKED';
    case 'LEVEL_CORRUPTION':
      return 'BACKEND_CORRUPT';
    case 'LEVEL_DATABASE_NOT_OPEN':
    case 'LEVEL_ITERATOR_NOT_OPEN':
    case 'LEVEL_SNAPSHOT_NOT_OPEN':
    case 'LEVEL_BATCH_NOT_OPEN':
      return 'BACKEND_CLOSED';
    default:
      // Synchronous calls, and opening a missing store, report LevelDB's status only in the
      // message.
      return /^(Corruption|Invalid argument): /.test(message) ? 'BACKEND_CORRUPT' : 'BACKEND_IO';
  }
}

function levelCode(error: unknown): string | undefined {
  const hasCode = error instanceof Error && 'code' in error && typeof error.code === 'string';
  return hasCode ? (error.code as string) : undefined;
}

export function translateErrors<T>(operation: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw operationError(operation, error);
  }
}

export async function translateErrorsAsync<T>(
  operation: string,
  call: () => Promise<T>,
): Promise<T> {
  try {
    return await call();
  } catch (error) {
    throw operationError(operation, error);
  }
}
