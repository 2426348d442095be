/** Selects the watchers and leases that a row of a listing names. */
import { utf8Decoder } from '../../base/built-ins.ts';
import type { ClientWatcher, ListClientsRequest } from '../../pb/index.ts';

/** Every watcher and lease is compared with each word. */
const WORDS_MAX = 16;

export class NamedDetails {
  /** The watchers, and the leases, that a row names. */
  readonly max: number;
  readonly #words: readonly string[];

  constructor({ id, search }: ListClientsRequest) {
    this.max = id === '' ? 3 : 1000;
    this.#words = search.toLowerCase().trim().split(/\s+/, WORDS_MAX).filter(Boolean);
  }

  get isSearch(): boolean {
    return this.#words.length > 0;
  }

  /** Those that the search finds come first, and then those that lag most. */
  watchers(all: readonly ClientWatcher[]): ClientWatcher[] {
    return this.#first(
      all.toSorted((a, b) => b.lag - a.lag),
      keyText,
    );
  }

  leases(all: readonly bigint[]): bigint[] {
    return this.#first(all, leaseText);
  }

  findsWatcher(watcher: ClientWatcher): boolean {
    return this.isSearch && this.#score(keyText(watcher)) > 0;
  }

  findsLease(id: bigint): boolean {
    return this.isSearch && this.#score(leaseText(id)) > 0;
  }

  #first<T>(all: readonly T[], textOf: (item: T) => string): T[] {
    if (!this.isSearch) return all.slice(0, this.max);
    return all
      .map((item) => ({ item, score: this.#score(textOf(item)) }))
      .sort((a, b) => b.score - a.score)
      .slice(0, this.max)
      .map(({ item }) => item);
  }

  /** A long word counts more, since a short one occurs by chance. */
  #score(text: string): number {
    return this.#words.reduce((sum, word) => sum + (text.includes(word) ? word.length : 0), 0);
  }
}

const keyText = ({ key }: ClientWatcher): string => utf8Decoder.decode(key).toLowerCase();
const leaseText = (id: bigint): string => BigInt.asUintN(64, id).toString(16).padStart(16, '0');
