/**
 * Problems that a member detects by itself. Unlike etcd's alarms, they are local and do not go
 * through raft. Self-healing and backups set them; the health endpoints report them.
 */

/**
 * The conditions that fail `/readyz`: `space` (NOSPACE is active), `state` (the state has or may
 * have diverged), `stall` (a disk hangs) and `redirect` (clients are sent elsewhere). With `state`,
 * the member also rejects clients.
 */
export const UNREADY_CONDITIONS = ['space', 'state', 'stall', 'redirect'] as const;

/** The others are warnings: an absent member, slow WAL fsyncs, a failing backup, a peer that differs. */
export type HealthCondition =
  | (typeof UNREADY_CONDITIONS)[number]
  | 'members'
  | 'disk'
  | 'backup'
  | 'mismatch';

/** For each active condition, its description for the operator. */
export type HealthConditions = Partial<Record<HealthCondition, string | undefined>>;
