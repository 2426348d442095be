/** Trouble that a member has found by itself, beside etcd's alarms, in words for its operator. */

/** A member is not ready while it has one of these. With `state` it serves no clients, either. */
export const UNREADY_CONDITIONS = ['space', 'state'] as const;

export type HealthCondition = (typeof UNREADY_CONDITIONS)[number] | 'members' | 'disk' | 'backup';

export type HealthConditions = Partial<Record<HealthCondition, string | undefined>>;
