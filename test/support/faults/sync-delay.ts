/** Gives a server, etcd or etcd-ts, the sync latency of a slower disk. Needs strace, but not root. */

/**
 * The words to put before a command so that each of its syncs takes `delayMs` longer; none for 0.
 * The command keeps its process ID, and no other system call is intercepted.
 */
export function syncDelayPrefix(delayMs: number): string[] {
  if (!(delayMs >= 0)) throw new RangeError('a sync delay must be a number of milliseconds');
  if (delayMs === 0) return [];
  const inject = `inject=fsync,fdatasync:delay_enter=${Math.round(delayMs * 1000)}`;
  const quiet = ['-qq', '-o', '/dev/null', '-e', 'signal=none'];
  return [
    'strace',
    '-D',
    '-f',
    '--seccomp-bpf',
    ...quiet,
    '-e',
    'trace=fsync,fdatasync',
    '-e',
    inject,
  ];
}
