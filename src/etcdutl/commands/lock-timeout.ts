import { BackendError } from '../../base/ports/backend.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { retry } from '../../base/retry.ts';
import type { OfflinePorts } from '../offline/ports.ts';

/** Interval between attempts to take a file lock, as in bbolt. */
const RETRY_MS = 50;

/**
 * Wraps `ports` to wait up to `timeoutMs` for files that another process has locked. 0 waits
 * forever.
 */
export function withLockTimeout(
  ports: OfflinePorts,
  timeoutMs: number,
  logger: Logger,
): OfflinePorts {
  const { clock, locks, files, openBackend, pause } = ports;
  /** Returns a function that gives the next delay, or undefined once the time is up. */
  const delaysFor = (path: string): (() => number | undefined) => {
    const startMs = clock.monotonicMs();
    let hasWaited = false;
    return () => {
      if (timeoutMs !== 0 && clock.monotonicMs() - startMs > timeoutMs - RETRY_MS) return undefined;
      if (!hasWaited) logger.info('waiting for another process to close the files', { path });
      hasWaited = true;
      return RETRY_MS;
    };
  };
  return {
    ...ports,
    untilUnlocked: async (path) => {
      const nextDelayMs = delaysFor(path);
      const isLocked = (): boolean =>
        files.stat(path) !== undefined && locks.lockedByOthers([path]).length > 0;
      while (isLocked() && nextDelayMs() !== undefined) await pause(RETRY_MS);
    },
    openBackend: (directory, mode, shadow) => {
      const nextDelayMs = delaysFor(directory);
      return retry(() => openBackend(directory, mode, shadow), {
        pause,
        delayMs: (error) =>
          error instanceof BackendError && error.code === 'BACKEND_LOCKED'
            ? nextDelayMs()
            : undefined,
      });
    },
  };
}
