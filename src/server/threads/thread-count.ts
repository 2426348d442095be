/** Chooses the number of connection threads for `--connection-threads=auto`. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

/** Upper limit for `auto`, however many CPUs there are. */
export const AUTO_THREADS_MAX = 8;

/**
 * One thread per CPU, less two: one CPU for the main thread, and one for the WAL, LevelDB and
 * garbage collection.
 */
export function threadsFor(cores: number): number {
  return Math.max(0, Math.min(AUTO_THREADS_MAX, Math.floor(cores) - 2));
}

/**
 * The number of CPUs available to this process, possibly fractional. Reads the cgroup CPU quota
 * (v2, then v1), because `availableParallelism` ignores it in Node 20.
 */
export function usableCores(read: (path: string) => string = readOrEmpty): number {
  const [quota, period] = (
    read('/sys/fs/cgroup/cpu.max') ||
    `${read('/sys/fs/cgroup/cpu/cpu.cfs_quota_us')} ${read('/sys/fs/cgroup/cpu/cpu.cfs_period_us')}`
  ).split(/\s+/);
  // Without a quota this is NaN ("max", or no file) or negative (-1).
  const allowed = Number(quota) / Number(period);
  return Math.min(availableParallelism(), allowed > 0 ? allowed : Infinity);
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
