/** Chooses the number of connection threads for `--connection-threads=auto`. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { cgroupCpus, type ReadText } from '../../member/config/cgroup-limits.ts';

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
 * The number of CPUs available to this process, possibly fractional. Reads the cgroup CPU quota,
 * because `availableParallelism` misses it in a parent group, and in some layouts of cgroup v1.
 */
export function usableCores(read: ReadText = readOrEmpty): number {
  return Math.min(availableParallelism(), cgroupCpus(read));
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
