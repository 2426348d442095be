/** A rule of `--limits-file` with its state, and the index that finds the rules for a request. */
import { ROOT } from '../../../auth/index.ts';
import { PrefixMap } from '../../../base/prefix-map.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { type KeySpan, prefixSpan } from '../../../mvcc/index.ts';
import { type LimitRule, RATES, type Rate } from '../../config/limits-file.ts';
import { TokenBucket } from './token-bucket.ts';

/** Accounts per rule. Beyond this the oldest is evicted, and its caller gets a new one. */
export const ACCOUNTS_MAX = 10_000;

/** Who makes a request. A name that the caller does not have is empty. */
export interface Client {
  readonly user: string;
  readonly commonName: string;
}

/** What one caller, or all that share a rule, have used of it. */
export interface Account {
  readonly buckets: Readonly<Partial<Record<Rate, TokenBucket>>>;
  watchers: number;
  leases: number;
}

export class Limit {
  readonly rule: LimitRule;
  readonly span: KeySpan | undefined;
  /** One for each caller if the rule has a `*`; otherwise one that all callers share. */
  readonly accounts: Map<string, Account> = new Map();
  /** Kept across reloads. `reported` counts what `mode: report` would have rejected. */
  readonly counts: { rejected: number; reported: number };
  /** Of the requests whose rejections are being delayed. */
  delayedBytes = 0;
  loggedMs: number = -Infinity;
  /** The only one of {@link accounts}, for a rule without a `*`. It saves each request a lookup. */
  #shared: Account | undefined = undefined;

  constructor(rule: LimitRule, previous?: Limit) {
    this.rule = rule;
    this.span = rule.prefix === undefined ? undefined : prefixSpan(utf8Bytes(rule.prefix));
    this.counts = previous?.counts ?? { rejected: 0, reported: 0 };
  }

  get isEnforced(): boolean {
    return this.rule.mode === 'enforce';
  }

  selects({ user, commonName }: Client): boolean {
    const { rule } = this;
    if (!matches(rule.user, user) || !matches(rule.commonName, commonName)) return false;
    // An operator must be able to clean up after the clients that have used up a rule.
    return user !== ROOT || rule.user === ROOT || rule.commonName === commonName;
  }

  /** The key of a selected caller in {@link accounts}. */
  accountName({ user, commonName }: Client): string {
    const byUser = this.rule.user === '*' ? user : '';
    return this.rule.commonName === '*' ? `${byUser}\0${commonName}` : byUser;
  }

  accountOf(client: Client): Account {
    if (this.#shared !== undefined) return this.#shared;
    const { accounts, rule } = this;
    const account = accounts.getOrInsertComputed(this.accountName(client), this.#newAccount);
    if (accounts.size > ACCOUNTS_MAX) accounts.delete(accounts.keys().next().value ?? '');
    if (rule.user !== '*' && rule.commonName !== '*') this.#shared = account;
    return account;
  }

  readonly #newAccount = (): Account => {
    const buckets: Partial<Record<Rate, TokenBucket>> = {};
    for (const rate of RATES) {
      const perSecond = this.rule.perSecond[rate];
      if (perSecond !== undefined) buckets[rate] = new TokenBucket(perSecond);
    }
    return { buckets, watchers: 0, leases: 0 };
  };
}

/** An unset field matches every caller, and `*` every caller that has such a name. */
function matches(pattern: string | undefined, name: string): boolean {
  return pattern === undefined || pattern === name || (pattern === '*' && name !== '');
}

/** A request costs a few lookups, however many rules concern other callers or keys. */
export class LimitIndex {
  readonly isEmpty: boolean;
  readonly byPrefix: PrefixMap<Limit>;
  /** The rules without a prefix are in one of these three. */
  readonly #byUser = new Map<string, Limit[]>();
  readonly #byCommonName = new Map<string, Limit[]>();
  readonly #general: Limit[] = [];

  constructor(limits: readonly Limit[] = []) {
    this.isEmpty = limits.length === 0;
    this.byPrefix = new PrefixMap(
      limits.filter(({ span }) => span !== undefined),
      ({ span }) => (span as KeySpan).start,
    );
    for (const limit of limits) {
      const { user = '*', commonName = '*', prefix } = limit.rule;
      if (prefix !== undefined) continue;
      if (user !== '*') this.#byUser.getOrInsert(user, []).push(limit);
      else if (commonName !== '*') this.#byCommonName.getOrInsert(commonName, []).push(limit);
      else this.#general.push(limit);
    }
  }

  /** The rules that select the caller, and have no prefix or one of `key`. */
  find(client: Client, key?: Uint8Array): Limit[] {
    const found: Limit[] = [];
    addSelecting(found, this.#general, client);
    if (client.user !== '') addSelecting(found, this.#byUser.get(client.user), client);
    if (client.commonName !== '')
      addSelecting(found, this.#byCommonName.get(client.commonName), client);
    if (key !== undefined) addSelecting(found, this.byPrefix.covering(key), client);
    return found;
  }
}

function addSelecting(found: Limit[], limits: readonly Limit[] | undefined, client: Client): void {
  if (limits !== undefined)
    for (const limit of limits) if (limit.selects(client)) found.push(limit);
}
