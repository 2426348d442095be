/**
 * Tokens that this member knows by heart: every member makes the same one when a login is applied,
 * and forgets it some time after its last use. None is ever stored.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/ids.ts';
import type { Clock } from '../base/ports/clock.ts';

/**
 * Most tokens known at a time; beyond, those least recently used are forgotten, and their users log
 * in again.
 */
export const TOKENS_MAX = 1_000_000;

/** The tokens of logins, as the auth store uses them. */
export interface Tokens {
  assign(token: string, user: string): void;
  /** The user of a token; undefined for a token that is not known (any more). */
  userOf(token: string): string | undefined;
  dropUser(user: string): void;
  dropAll(): void;
}

/** For a store whose member serves no clients: knows no token. */
export const NO_TOKENS: Tokens = {
  assign: () => undefined,
  userOf: () => undefined,
  dropUser: () => undefined,
  dropAll: () => undefined,
};

/**
 * A link in a ring. The order of a Map cannot serve instead: deleting and setting one key again and
 * again takes V8 time in proportion to the size of the Map.
 */
class Token {
  readonly text: string;
  readonly user: string;
  expiryMs = Infinity;
  previous: Token = this;
  next: Token = this;

  constructor(text: string, user: string) {
    this.text = text;
    this.user = user;
  }

  unlink(): void {
    this.previous.next = this.next;
    this.next.previous = this.previous;
  }

  moveBefore(next: Token): void {
    this.unlink();
    this.previous = next.previous;
    this.next = next;
    next.previous.next = this;
    next.previous = this;
  }
}

export class SimpleTokens implements Tokens {
  readonly #ttlMs: number;
  readonly #tokensMax: number;
  readonly #clock: Clock;
  /** Never expires. The tokens follow it in the order of their last use, and so of their expiry. */
  #head = new Token('', '');
  readonly #tokens = new Map<string, Token>();

  constructor(options: { readonly ttlMs: number; readonly tokensMax?: number }, clock: Clock) {
    this.#ttlMs = options.ttlMs;
    this.#tokensMax = options.tokensMax ?? TOKENS_MAX;
    this.#clock = clock;
  }

  get size(): number {
    return this.#tokens.size;
  }

  assign(token: string, user: string): void {
    const nowMs = this.#clock.monotonicMs();
    while (this.#head.next.expiryMs <= nowMs) this.#forget(this.#head.next);
    const added = new Token(token, user);
    this.#tokens.get(token)?.unlink();
    this.#tokens.set(token, added);
    this.#use(added);
    if (this.#tokens.size > this.#tokensMax) this.#forget(this.#head.next);
  }

  /**
   * The user of a token, whose TTL then restarts; undefined for a token that is not known (any
   * more).
   */
  userOf(token: string): string | undefined {
    const found = this.#tokens.get(token);
    if (found === undefined || found.expiryMs <= this.#clock.monotonicMs()) return undefined;
    this.#use(found);
    return found.user;
  }

  dropUser(user: string): void {
    for (const token of this.#tokens.values()) if (token.user === user) this.#forget(token);
  }

  dropAll(): void {
    this.#tokens.clear();
    this.#head = new Token('', '');
  }

  #use(token: Token): void {
    token.expiryMs = this.#clock.monotonicMs() + this.#ttlMs;
    token.moveBefore(this.#head);
  }

  #forget(token: Token): void {
    token.unlink();
    this.#tokens.delete(token.text);
  }

  checkInvariants(): void {
    let linked = 0;
    for (let token = this.#head.next; token !== this.#head; token = token.next, linked++)
      assert(
        token.expiryMs <= token.next.expiryMs,
        'tokens: not in the order in which they expire',
      );
    assert(linked === this.#tokens.size, 'tokens: the ring and the map differ');
    assert(this.#tokens.size <= this.#tokensMax, 'tokens: too many');
  }
}

/**
 * The token of a login whose log entry is at `index`. `random` is the part that the entry holds;
 * the number behind it is the index of the entry before, as etcd reads its index before it moves
 * on.
 */
export function simpleToken(random: string, index: LogIndex): string {
  return `${random}.${index - 1}`;
}

/** The index of the entry that made the token; undefined for what no entry has made. */
export function indexOfToken(token: string): LogIndex | undefined {
  const digits = /^[^.]*\.(\d{1,15})$/.exec(token)?.[1];
  return digits === undefined ? undefined : Number(digits) + 1;
}
