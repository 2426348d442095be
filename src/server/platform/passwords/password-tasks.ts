/** Hashes or checks one password with bcrypt, in the calling thread. */
import { compare, genSaltSync, hash } from 'bcryptjs';

export type PasswordTask =
  | { readonly kind: 'hash'; readonly password: string; readonly cost: number }
  | { readonly kind: 'check'; readonly password: string; readonly hash: string };

/** The hash for a `hash` task; whether the password matches for a `check` task. */
export type PasswordResult = string | boolean;

/** Blocks the event loop for up to 100 ms at a time. */
export function runPasswordTask(task: PasswordTask): Promise<PasswordResult> {
  // No password matches a text that is not a hash.
  if (task.kind === 'check') return compare(task.password, task.hash).catch(() => false);
  return hash(task.password, newSalt(task.cost));
}

/** The start of a new hash: the version, the cost and a random salt. */
export function newSalt(cost: number): string {
  // Go writes `2a` where bcryptjs writes `2b`; both mean the same.
  return genSaltSync(cost).replace(/^\$2b/, '$2a');
}
