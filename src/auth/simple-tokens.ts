/**
 * etcd's simple tokens. Every member creates the same token when it applies a login, and expires it
 * one TTL after its last use. Tokens are kept in memory only.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/ids.ts';
import type { Clock } from '../base/ports/clock.ts';

/** Beyond this many tokens, the least recently used are evicted; their users must log in again. */
export const TOKENS_MAX = 1_000_000;

/** The token operations that the auth store needs. */
export interface Tokens {
  assign(token: string, user: string): void;
  /** The token's user; undefined for an unknown or expired token. */
  userOf(token: string): string | undefined;
  dropUser(user: string): void;
  dropAll(): void;
}

/** A no-op implementation, for an auth store that serves no clients. */
export const NO_TOKENS: Tokens = {
  assign: () => undefined,
  userOf: () => undefined,
  dropUser: () => undefined,
  dropAll: () => undefined,
};

/**
 * A node of the circular LRU list. A Map's insertion order cannot replace the list: in V8,
 * repeatedly deleting and setting one key takes time proportional to the size of the Map.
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
  /** The list's sentinel; never expires. Tokens follow in order of last use, and so of expiry. */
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
    while (this.#head.next.expiryMs <= nowMs) this.#remove(this.#head.next);
    const added = new Token(token, user);
    this.#tokens.get(token)?.unlink();
    this.#tokens.set(token, added);
    this.#touch(added);
    if (this.#tokens.size > this.#tokensMax) this.#remove(this.#head.next);
  }

  /** Returns the token's user and resets its TTL; undefined for an unknown or expired token. */
  userOf(token: string): string | undefined {
    const found = this.#tokens.get(token);
    if (found === undefined || found.expiryMs <= this.#clock.monotonicMs()) return undefined;
    this.#touch(found);
    return found.user;
  }

  dropUser(user: string): void {
    for (const token of this.#tokens.values()) if (token.user === user) this.#remove(token);
  }

  dropAll(): void {
    this.#tokens.clear();
    this.#head = new Token('', '');
  }

  #touch(token: Token): void {
    token.expiryMs = this.#clock.monotonicMs() + this.#ttlMs;
    token.moveBefore(this.#head);
  }

  #remove(token: Token): void {
    token.unlink();
    this.#tokens.delete(token.text);
  }

  checkInvariants(): void {
    let linked = 0;
    for (let token = this.#head.next; token !== this.#head; token = token.next, linked++)
      assert(token.expiryMs <= token.next.expiryMs, 'tokens: the ring must be in order of expiry');
    assert(linked === this.#tokens.size, 'tokens: the ring and the map must have the same size');
    assert(this.#tokens.size <= this.#tokensMax, 'tokens: the count must not exceed tokensMax');
  }
}

/**
 * Builds the token for the Authenticate entry at `index`, which contains `random`. The suffix is
 * `index - 1`, because etcd reads its consistent index before advancing it.
 */
export function simpleToken(random: string, index: LogIndex): string {
  return `${random}.${index - 1}`;
}

/** The raft index of the entry that created the token; undefined for a malformed token. */
export function indexOfToken(token: string): LogIndex | undefined {
  const digits = /^[^.]*\.(\d{1,15})$/.exec(token)?.[1];
  return digits === undefined ? undefined : Number(digits) + 1;
}
