/** Counts the watchers, or the leases, that each caller holds through this member. */
import { type Client, type Limit, LimitIndex } from './limit.ts';
import type { Excess } from './rejections.ts';

export class CallerCap {
  readonly #held: 'watchers' | 'leases';
  /** Apart from the accounts, so that a new rule counts what a caller holds already. */
  readonly #byClient = new Map<string, { readonly client: Client; count: number }>();
  #index = new LimitIndex();

  constructor(held: 'watchers' | 'leases') {
    this.#held = held;
  }

  get isEmpty(): boolean {
    return this.#index.isEmpty;
  }

  /** The accounts of `limits` must be new. */
  use(limits: readonly Limit[]): void {
    this.#index = new LimitIndex(limits.filter(({ rule }) => rule.max[this.#held] !== undefined));
    for (const { client, count } of this.#byClient.values()) this.#charge(client, count);
  }

  /** `count` is negative for those that have ended. */
  add(client: Client, count: number): void {
    if (count === 0) return;
    const name = `${client.user}\0${client.commonName}`;
    const holder = this.#byClient.getOrInsertComputed(name, () => ({ client, count: 0 }));
    holder.count += count;
    if (holder.count === 0) this.#byClient.delete(name);
    this.#charge(client, count);
  }

  /** The rules that one more would exceed. */
  excesses(client: Client): Excess[] {
    const held = this.#held;
    return this.#index.find(client).flatMap((limit) => {
      const { name, max } = limit.rule;
      const hasRoom = limit.accountOf(client)[held] + 1 <= (max[held] ?? Infinity);
      return hasRoom ? [] : { limit, reason: `${name} allows ${max[held]} ${held} at a time` };
    });
  }

  #charge(client: Client, count: number): void {
    for (const limit of this.#index.find(client)) {
      const account = limit.accountOf(client);
      // An account that was evicted has forgotten what it held.
      account[this.#held] = Math.max(0, account[this.#held] + count);
    }
  }
}

export function capMessage({ reason }: Excess): string {
  return `etcdserver: limit exceeded: ${reason}`;
}
