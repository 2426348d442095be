import type { Caller } from '../../mvcc/index.ts';

/** bcrypt ignores further bytes, so etcd rejects longer passwords. */
export const PASSWORD_BYTES_MAX = 72;
/** Limit for queued bcrypt jobs, and for pending logins with distinct credentials. */
export const PASSWORDS_WAITING_MAX = 10_000;

/** Runs bcrypt off the main thread. */
export interface Bcrypt {
  /** How many passwords it processes at once. */
  readonly concurrency: number;
  /**
   * Resolves with the hash in base64. Rejects with SERVER_TOO_MANY_REQUESTS if the queue is full,
   * and with SERVER_CANCELLED if `caller` cancels while the job is queued.
   */
  hash(password: string, caller?: Caller): Promise<string>;
  /**
   * Whether `password` matches `hash`. Without a hash, takes just as long and resolves to false.
   */
  matches(password: string, hash: Uint8Array | undefined): Promise<boolean>;
}

export interface Credentials {
  readonly name: string;
  readonly password: string;
  /** The user's stored hash; undefined if there is no such user. */
  readonly hash: Uint8Array | undefined;
}

/** Password hashing and verification for the Auth service. */
export interface Passwords extends Pick<Bcrypt, 'hash'> {
  /** Whether the password is right. May resolve to false, unchecked, once `caller` has cancelled. */
  check(credentials: Credentials, caller: Caller): Promise<boolean>;
}
