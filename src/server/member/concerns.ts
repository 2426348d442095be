/** Trouble that a member has found by itself, beside etcd's alarms, in words for its operator. */

/** A member is not ready while it has one of these. With `state` it serves no clients, either. */
export const GRAVE_CONCERNS = ['space', 'state'] as const;

export type Concern = (typeof GRAVE_CONCERNS)[number] | 'members' | 'disk' | 'backup';

export type Concerns = Partial<Record<Concern, string | undefined>>;
