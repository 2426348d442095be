/** Decides which errors of requests and background tasks are fatal (docs/failures.md). */
import { InvariantError } from '../../base/assert.ts';
import { BackendError } from '../../base/ports/backend.ts';

/**
 * True for a broken invariant, and for a backend that cannot write the applied state or read it
 * back. Any other error fails only the request or task that met it.
 */
export function isFatal(error: unknown): boolean {
  if (error instanceof InvariantError) return true;
  return error instanceof BackendError && ['BACKEND_IO', 'BACKEND_CORRUPT'].includes(error.code);
}
