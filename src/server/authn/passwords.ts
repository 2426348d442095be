import type { Caller } from '../../mvcc/index.ts';

/** bcrypt ignores the bytes after these, so etcd rejects longer passwords. */
export const PASSWORD_BYTES_MAX = 72;
/** Limit for the hashes that wait for bcrypt, and for the distinct logins. */
export const PASSWORDS_WAITING_MAX = 10_000;

/** Runs bcrypt off the main thread. */
export interface Bcrypt {
  /** How many passwords it processes at once. */
  readonly concurrency: number;
  /**
   * The hash, in base64. Rejects with SERVER_TOO_MANY_REQUESTS if too many wait, and with
   * SERVER_CANCELLED if `caller` cancels before its turn.
   */
  hash(password: string, caller?: Caller): Promise<string>;
  /** Whether `hash` is that of `password`. Without a hash: false, after the same time. */
  matches(password: string, hash: Uint8Array | undefined): Promise<boolean>;
}

export interface Credentials {
  readonly name: string;
  readonly password: string;
  /** The user's stored hash; undefined if there is no such user. */
  readonly hash: Uint8Array | undefined;
}

/** What the services need of passwords. */
export interface Passwords extends Pick<Bcrypt, 'hash'> {
  /** Whether the password is right. May resolve to false, unchecked, once `caller` has cancelled. */
  check(credentials: Credentials, caller: Caller): Promise<boolean>;
}
