/** How many connection threads a member has. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

/** Most threads that `--connection-threads=auto` starts. */
export const AUTO_THREADS_MAX = 8;

/** The main thread gets one CPU; the WAL, LevelDB and garbage collection share one; threads get the rest. */
export function threadsFor(cores: number): number {
  return Math.max(0, Math.min(AUTO_THREADS_MAX, Math.floor(cores) - 2));
}

/** The CPUs that this process can keep busy. Node 20 ignores a container's CPU quota. */
export function usableCores(read: (path: string) => string = readOrEmpty): number {
  const [quota, period] = (
    read('/sys/fs/cgroup/cpu.max') ||
    `${read('/sys/fs/cgroup/cpu/cpu.cfs_quota_us')} ${read('/sys/fs/cgroup/cpu/cpu.cfs_period_us')}`
  ).split(/\s+/);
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
