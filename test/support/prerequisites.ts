/** What a test does when the machine lacks something that it needs. */

/** The names that `.ci/prerequisites` checks for and reports. */
export type Prerequisite =
  | 'etcd'
  | 'old-etcds'
  | 'etcdctl-v2'
  | 'root'
  | 'loop'
  | 'fuse'
  | 'systemd'
  | 'docker'
  | 'go'
  | 'nginx'
  | 'weed'
  | 'h2spec'
  | 'etcd3'
  | 'grpcio'
  | 'curl'
  | 'promtool'
  | 'kubernetes';

/**
 * Returns `reason`, for a test's `skip` option. In CI it throws instead, so that no test is lost
 * unnoticed, unless `.ci/run` has announced the prerequisite in `CI_LEFT_OUT`.
 */
export function skipWithout(prerequisite: Prerequisite, reason: string, cause?: unknown): string {
  const isAnnounced = (process.env['CI_LEFT_OUT'] ?? '').split(' ').includes(prerequisite);
  if (process.env['CI'] === 'true' && !isAnnounced) throw new TypeError(reason, { cause });
  return reason;
}
