/**
 * Reads the limits of this process's cgroup, v2 or v1: a container's, or a systemd unit's. A limit
 * of an ancestor applies too, so the lowest one on the path to the root is the result.
 */

/** Returns the content of a file, or the empty string if it cannot be read. */
export type ReadText = (path: string) => string;

const ROOT = '/sys/fs/cgroup';
/** cgroup v1 writes "no limit" as a number near 2^63. */
const UNLIMITED_BYTES = 2 ** 60;

/** Each is Infinity if it is not set. */
export interface CgroupMemory {
  /** Above this, the kernel kills the process. */
  readonly maxBytes: number;
  /** Above this, the kernel throttles it: systemd's `MemoryHigh`. */
  readonly highBytes: number;
}

export function cgroupMemory(read: ReadText): CgroupMemory {
  const lowestOf = (controller: string, file: string): number =>
    lowest(directoriesOf(controller, read), (directory) => Number(read(`${directory}/${file}`)));
  return {
    maxBytes: Math.min(lowestOf('', 'memory.max'), lowestOf('memory', 'memory.limit_in_bytes')),
    highBytes: lowestOf('', 'memory.high'),
  };
}

/** Memory that something limits, and that the member may share with other processes. */
export interface MemoryPool {
  readonly sizeBytes: number;
  /** Includes the page cache, which the kernel can reclaim. May be negative. */
  readonly freeBytes: number;
  /** Not read from a setting, so `--memory-budget` takes precedence. */
  readonly isInferred?: boolean;
}

/** The cgroup and its ancestors that have a memory limit now. `ownBytes` is the least that they use. */
export function cgroupPools(read: ReadText, ownBytes: number): MemoryPool[] {
  const v2 = directoriesOf('', read).flatMap((directory, at) => {
    const limit = lowest(['max', 'high'], (name) => Number(read(`${directory}/memory.${name}`)));
    const sizeBytes = limit === Infinity && at === 0 ? hiddenLimit(read) : limit;
    if (sizeBytes === Infinity) return [];
    const usedBytes = statSum(read(`${directory}/memory.stat`), 'anon', 'shmem');
    return [{ sizeBytes, usedBytes, isInferred: limit === Infinity }];
  });
  const v1 = directoriesOf('memory', read).flatMap((directory, at) => {
    const limit = lowest([directory], () => Number(read(`${directory}/memory.limit_in_bytes`)));
    // A container's own cgroup is mounted at the root, and only its `memory.stat` shows an ancestor's
    // limit. The host's root has `release_agent`, no limit, and statistics that are slow to compute.
    const isMountedAtRoot = at === 0 && read(`${directory}/release_agent`) === '';
    if (limit === Infinity && !isMountedAtRoot) return [];
    const stat = read(`${directory}/memory.stat`);
    const inherited = lowest([stat], () => statSum(stat, 'hierarchical_memory_limit'));
    const usedBytes = statSum(stat, 'total_rss', 'total_shmem');
    return [{ sizeBytes: Math.min(limit, inherited), usedBytes, isInferred: false }];
  });
  return [...v2, ...v1]
    .filter(({ sizeBytes }) => sizeBytes !== Infinity)
    .map(({ usedBytes, ...pool }) => ({
      ...pool,
      freeBytes: pool.sizeBytes - Math.max(usedBytes, ownBytes),
    }));
}

/**
 * A container in its own cgroup namespace cannot read the limit of its task or pod. But its page
 * cache reaches that limit first, and the kernel then reclaims from it directly, whereas a host that
 * is short of memory mostly uses kswapd. The container's peak is then all that it is known to be
 * allowed. The host's root has neither `memory.peak` nor `memory.current`.
 *
 * Before Linux 6.0, the two kinds of reclaim are counted together, and before 5.19 no peak is kept.
 * Any reclaim then counts, and the current size stands for the peak. Both err towards a small cache.
 */
function hiddenLimit(read: ReadText): number {
  const peakBytes = Number(read(`${ROOT}/memory.peak`) || read(`${ROOT}/memory.current`));
  if (!(peakBytes > 0)) return Infinity;
  const stat = read(`${ROOT}/memory.stat`);
  const direct = statSum(stat, stat.includes('pgscan_direct') ? 'pgscan_direct' : 'pgscan');
  return direct > statSum(stat, 'pgscan_kswapd') ? peakBytes : Infinity;
}

function statSum(stat: string, ...names: readonly string[]): number {
  const valueOf = (name: string) =>
    Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(stat)?.[1] ?? 0);
  return names.reduce((sum, name) => sum + valueOf(name), 0);
}

/** The CPU quota as a number of CPUs, possibly fractional; Infinity if there is none. */
export function cgroupCpus(read: ReadText): number {
  const v2 = lowest(directoriesOf('', read), (directory) => {
    const [quota, period] = read(`${directory}/cpu.max`).split(/\s+/);
    return Number(quota) / Number(period);
  });
  const v1 = lowest(
    directoriesOf('cpu', read),
    (directory) =>
      Number(read(`${directory}/cpu.cfs_quota_us`)) /
      Number(read(`${directory}/cpu.cfs_period_us`)),
  );
  return Math.min(v2, v1);
}

/** Ignores what means "no limit": a missing file, `max`, -1, and v1's huge number. */
function lowest(directories: readonly string[], limitOf: (directory: string) => number): number {
  return Math.min(...directories.map(limitOf).filter((one) => one > 0 && one < UNLIMITED_BYTES));
}

/**
 * The directories of the cgroup and its ancestors, for a v1 controller or, with '', for v2. The
 * root is always among them: a container may have its own cgroup mounted there.
 */
function directoriesOf(controller: string, read: ReadText): string[] {
  const path = read('/proc/self/cgroup')
    .split('\n')
    .map((line) => /^\d+:([^:]*):(.*)$/.exec(line))
    .find((fields) => fields?.[1]?.split(',').includes(controller) === true)?.[2];
  const directories = [controller === '' ? ROOT : `${ROOT}/${controller}`];
  for (const name of path?.split('/') ?? []) {
    if (name !== '' && name !== '..') directories.push(`${directories.at(-1)}/${name}`);
  }
  return directories;
}
