/** Translates the errors of package `level` into BackendErrors. */
import { BackendError, type BackendErrorCode } from '../../base/ports/backend.ts';

export function openError(error: unknown, folder: string): BackendError {
  // The error is always LEVEL_DATABASE_NOT_OPEN; its cause says why.
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
  if (levelCode(cause) === 'LEVEL_LOCKED') return lockedError(folder, cause);
  const failed = backendError(cause);
  return new BackendError(failed.code, `cannot open ${folder}: ${failed.message}`, cause);
}

/** The error of a failed `operation`, whose name LevelDB's own text lacks. */
function operationError(operation: string, error: unknown): BackendError {
  if (error instanceof BackendError) return error;
  const { code, message } = backendError(error);
  const isClosed = code === 'BACKEND_CLOSED';
  return new BackendError(code, isClosed ? message : `backend: ${operation}: ${message}`, error);
}

export function lockedError(folder: string, cause?: unknown): BackendError {
  return new BackendError('BACKEND_LOCKED', `${folder} is in use by another process`, cause);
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
      // Synchronous calls tell LevelDB's status in their text alone, and so does opening a store
      // that is not there.
      return /^(Corruption|Invalid argument): /.test(message) ? 'BACKEND_CORRUPT' : 'BACKEND_IO';
  }
}

function levelCode(error: unknown): string | undefined {
  const hasCode = error instanceof Error && 'code' in error && typeof error.code === 'string';
  return hasCode ? (error.code as string) : undefined;
}

export function translated<T>(operation: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw operationError(operation, error);
  }
}

export async function translatedAsync<T>(operation: string, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    throw operationError(operation, error);
  }
}
