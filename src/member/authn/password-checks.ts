/**
 * Schedules the bcrypt runs of logins, so that failing logins neither delay valid ones nor reveal
 * which users exist.
 *
 * Logins that may succeed are checked first, and a success is reported immediately. One rejection
 * is released after each bcrypt run, whichever login that run checked, in an order that does not
 * depend on whether a user exists. If no login needs a check, a dummy run takes the same time.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { latin1 } from '../../base/bytes.ts';
import type { Caller } from '../../mvcc/index.ts';
import { ServerError } from '../cluster/server-error.ts';
import { FairQueue } from './fair-queue.ts';
import {
  type Bcrypt,
  type Credentials,
  PASSWORD_BYTES_MAX,
  PASSWORDS_WAITING_MAX,
  type Passwords,
} from './passwords.ts';

/** Size of each of the two caches, of valid and of invalid credentials. The oldest is evicted. */
export const KNOWN_PASSWORDS_MAX = 10_000;

/** All waiting logins with the same credentials. */
interface Attempt extends Credentials {
  readonly digest: string;
  readonly callers: Caller[];
  readonly result: Promise<boolean>;
  readonly resolve: (result: boolean | Promise<never>) => void;
  /** The bcrypt run that checks this attempt, once it has started. */
  run?: Promise<void>;
}

export class PasswordChecks implements Passwords {
  readonly #bcrypt: Bcrypt;
  /** The caches hold HMACs instead of passwords. This HMAC key never leaves the process. */
  readonly #key = randomBytes(32);
  readonly #valid = new Set<string>();
  readonly #invalid = new Set<string>();
  /** By digest, in arrival order. */
  readonly #attempts = new Map<string, Attempt>();
  /** All attempts, in the order in which they would be rejected. */
  readonly #rejections = new FairQueue<Attempt>();
  /** The attempts that may succeed, and whose run has not started. */
  readonly #unchecked = new FairQueue<Attempt>();
  #workers = 0;

  constructor(bcrypt: Bcrypt) {
    this.#bcrypt = bcrypt;
  }

  hash(password: string, caller?: Caller): Promise<string> {
    return this.#bcrypt.hash(password, caller);
  }

  check(credentials: Credentials, caller: Caller): Promise<boolean> {
    const { name, password, hash } = credentials;
    const text = JSON.stringify([name, password, hash && latin1(hash)]);
    const digest = createHmac('sha256', this.#key).update(text).digest('base64');
    if (this.#valid.has(digest)) return Promise.resolve(true);
    const attempt = this.#attempts.get(digest) ?? this.#add(credentials, digest);
    attempt.callers.push(caller);
    if (this.#workers < this.#bcrypt.concurrency) void this.#work();
    return attempt.result;
  }

  #add(credentials: Credentials, digest: string): Attempt {
    if (this.#attempts.size >= PASSWORDS_WAITING_MAX) {
      // Evict the oldest attempt. Valid logins are served first, so it is least likely to be valid.
      const [oldest] = this.#attempts.values();
      const error = new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests');
      this.#fail(oldest as Attempt, error);
    }
    const { promise: result, resolve } = Promise.withResolvers<boolean>();
    const attempt: Attempt = { ...credentials, digest, callers: [], result, resolve };
    this.#attempts.set(digest, attempt);
    this.#rejections.add(attempt);
    if (attempt.hash !== undefined && !this.#invalid.has(digest)) this.#unchecked.add(attempt);
    return attempt;
  }

  async #work(): Promise<void> {
    this.#workers++;
    for (;;) {
      const attempt = this.#take(this.#rejections);
      if (attempt === undefined) break;
      const checked = this.#unchecked.remove(attempt) ? attempt : this.#take(this.#unchecked);
      if (checked !== undefined) checked.run = this.#run(checked);
      await (checked?.run ?? this.#runWithoutHash());
      await attempt.run;
      if (this.#remove(attempt)) attempt.resolve(false);
    }
    this.#workers--;
  }

  async #runWithoutHash(): Promise<void> {
    await this.#bcrypt.matches('', undefined).catch((error: unknown) => this.#failAll(error));
  }

  /** Checks the password, and completes the attempt if it matches. */
  async #run(attempt: Attempt): Promise<void> {
    // bcrypt ignores further bytes, and the time to copy them would reveal that the user exists.
    const password = attempt.password.slice(0, PASSWORD_BYTES_MAX + 1);
    try {
      const isValid = await this.#bcrypt.matches(password, attempt.hash);
      remember(isValid ? this.#valid : this.#invalid, attempt.digest);
      if (isValid && this.#remove(attempt)) attempt.resolve(true);
    } catch (error) {
      this.#failAll(error);
    }
  }

  /** Dequeues the next attempt, discarding attempts whose callers have all cancelled. */
  #take(queue: FairQueue<Attempt>): Attempt | undefined {
    for (;;) {
      const attempt = queue.take();
      if (attempt?.callers.every(({ cancelled }) => cancelled) !== true) return attempt;
      if (this.#remove(attempt)) attempt.resolve(false);
    }
  }

  /** bcrypt has stopped or is overloaded. Failing only some attempts would show which users exist. */
  #failAll(error: unknown): void {
    for (const attempt of this.#attempts.values()) this.#fail(attempt, error);
  }

  #fail(attempt: Attempt, error: unknown): void {
    if (this.#remove(attempt)) attempt.resolve(Promise.reject(error as Error));
  }

  /** Returns false if the attempt has completed already. */
  #remove(attempt: Attempt): boolean {
    this.#rejections.remove(attempt);
    this.#unchecked.remove(attempt);
    return this.#attempts.get(attempt.digest) === attempt && this.#attempts.delete(attempt.digest);
  }
}

function remember(digests: Set<string>, digest: string): void {
  digests.add(digest);
  const [oldest] = digests;
  if (digests.size > KNOWN_PASSWORDS_MAX) digests.delete(oldest as string);
}
