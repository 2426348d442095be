/**
 * Schedules the bcrypt runs of logins, so that failing logins neither delay valid ones nor reveal
 * which users exist.
 *
 * Logins that may succeed are checked first, and a success is reported at once. Rejections are
 * reported in an order that ignores whether a user exists, one after each run, whichever
 * login that run has checked. If none needs a check, a run without a hash fills the time.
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

/** Number of right credentials that are cached, and of wrong ones. The oldest is evicted first. */
export const KNOWN_PASSWORDS_MAX = 10_000;

/** All waiting logins with the same credentials. */
interface Attempt extends Credentials {
  readonly digest: string;
  readonly callers: Caller[];
  readonly result: Promise<boolean>;
  readonly resolve: (result: boolean | Promise<never>) => void;
  /** Its own run of bcrypt, once that has started. */
  run?: Promise<void>;
}

export class PasswordChecks implements Passwords {
  readonly #bcrypt: Bcrypt;
  /** The caches hold no password, but digests under this key, which never leaves the process. */
  readonly #key = randomBytes(32);
  readonly #right = new Set<string>();
  readonly #wrong = new Set<string>();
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
    if (this.#right.has(digest)) return Promise.resolve(true);
    const attempt = this.#attempts.get(digest) ?? this.#add(credentials, digest);
    attempt.callers.push(caller);
    if (this.#workers < this.#bcrypt.concurrency) void this.#work();
    return attempt.result;
  }

  #add(credentials: Credentials, digest: string): Attempt {
    if (this.#attempts.size >= PASSWORDS_WAITING_MAX) {
      // The oldest makes way: valid logins are served first, so it is the least likely to be one.
      const [oldest] = this.#attempts.values();
      const error = new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests');
      this.#fail(oldest as Attempt, error);
    }
    let resolve!: Attempt['resolve'];
    const result = new Promise<boolean>((resolveResult) => (resolve = resolveResult));
    const attempt: Attempt = { ...credentials, digest, callers: [], result, resolve };
    this.#attempts.set(digest, attempt);
    this.#rejections.add(attempt);
    if (attempt.hash !== undefined && !this.#wrong.has(digest)) this.#unchecked.add(attempt);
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

  /** Checks the password, and completes the attempt if it is right. */
  async #run(attempt: Attempt): Promise<void> {
    // bcrypt ignores the rest, but the time to copy it would show that the user exists.
    const password = attempt.password.slice(0, PASSWORD_BYTES_MAX + 1);
    try {
      const isRight = await this.#bcrypt.matches(password, attempt.hash);
      remember(isRight ? this.#right : this.#wrong, attempt.digest);
      if (isRight && this.#remove(attempt)) attempt.resolve(true);
    } catch (error) {
      this.#failAll(error);
    }
  }

  /** The next attempt that a caller still waits for. Drops those before it. */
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
