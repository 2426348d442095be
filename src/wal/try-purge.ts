import { FileError } from '../base/ports/file-system.ts';
import type { Logger } from '../base/ports/logger.ts';

/**
 * Runs a step of a purge. If the file system fails it, logs that and returns undefined: old files
 * that stay do no harm, and the next purge finds them.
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
