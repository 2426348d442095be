import { FileError } from '../base/ports/file-system.ts';
import type { Logger } from '../base/ports/logger.ts';

/**
 * Runs one step of a purge. On a FileError, logs a warning and returns undefined: leftover files
 * are harmless, and the next purge tries again.
 */
export function tryPurge<T>(logger: Logger, step: () => T): T | undefined {
  try {
    return step();
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    logger.warn('failed to purge old files', { error: error.message });
    return undefined;
  }
}
