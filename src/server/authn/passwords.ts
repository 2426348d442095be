import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';

/** bcrypt ignores the bytes after these, so etcd rejects longer passwords. */
export const PASSWORD_BYTES_MAX = 72;

/** Hashes passwords and checks them, where the time that bcrypt takes holds up nothing else. */
export interface Passwords {
  /**
   * The bcrypt hash, in base64. Rejects with SERVER_TOO_MANY_REQUESTS when too many wait for
   * theirs.
   */
  hash(password: string): Promise<string>;
  /**
   * Whether `hash` is the hash of this password. Without a hash, as there is none of an unknown
   * user, the answer is false, after as much time. Rejects like {@link hash}.
   */
  matches(password: string, hash: Uint8Array | undefined): Promise<boolean>;
}

/** Number of passwords that are remembered; beyond that, the oldest are forgotten. */
export const KNOWN_PASSWORDS_MAX = 10_000;

/**
 * Remembers passwords that were found right, so that a thousand connections of one user cost one
 * run of bcrypt. It keeps no password, but a hash of it under a key that this process alone has.
 */
export class KnownPasswords implements Passwords {
  readonly #passwords: Passwords;
  readonly #key = randomBytes(32);
  /**
   * Our hash of the right password for each stored bcrypt hash. That is another one for each user,
   * and after each change of a password.
   */
  readonly #good = new Map<string, Buffer>();
  /** Runs of bcrypt under way, by the stored hash and the password that is asked about. */
  readonly #looks = new Map<string, Promise<boolean>>();

  constructor(passwords: Passwords) {
    this.#passwords = passwords;
  }

  hash(password: string): Promise<string> {
    return this.#passwords.hash(password);
  }

  /** A wrong password takes the time of bcrypt each time, and so does an unknown user. */
  async matches(password: string, stored: Uint8Array | undefined): Promise<boolean> {
    if (stored === undefined) return this.#passwords.matches(password, stored);
    const hash = Buffer.from(stored).toString('latin1');
    const digest = createHmac('sha256', this.#key).update(password).digest();
    const good = this.#good.get(hash);
    if (good !== undefined && timingSafeEqual(good, digest)) return true;
    const question = hash + digest.toString('latin1');
    let look = this.#looks.get(question);
    if (look === undefined) {
      look = this.#passwords.matches(password, stored).finally(() => this.#looks.delete(question));
      this.#looks.set(question, look);
    }
    const isRight = await look;
    if (isRight) this.#remember(hash, digest);
    return isRight;
  }

  #remember(hash: string, digest: Buffer): void {
    this.#good.set(hash, digest);
    if (this.#good.size <= KNOWN_PASSWORDS_MAX) return;
    for (const [first] of this.#good) {
      this.#good.delete(first);
      return;
    }
  }
}
