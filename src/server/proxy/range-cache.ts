/**
 * Keeps the last used answers to ranges for serializable reads, until something is written to their
 * keys. Writes that do not pass through this proxy are not seen, so answers are used for a short
 * time only.
 */
import { latin1 } from '../../base/bytes.ts';
import type { Clock } from '../../base/ports/clock.ts';

/** Most answers that are kept, as in etcd's proxy; the ones used longest ago are dropped. */
export const CACHED_RANGES_MAX = 2048;
/** Most bytes of all answers together; the ones used longest ago are dropped. */
export const CACHED_BYTES_MAX = 64 * 1024 * 1024;
/** A larger answer is not kept: it would drive out many others. */
const ANSWER_BYTES_MAX = CACHED_BYTES_MAX / 64;
/** An answer that is as old as this is not given any more. */
export const CACHED_MS_MAX = 10_000;

/** Keys as latin1 text. `end` is as in requests: `''` for one key, `\0` for all from `key` on. */
export interface CachedKeys {
  readonly key: string;
  readonly end: string;
}

export function keysOf(key: Uint8Array, rangeEnd?: Uint8Array): CachedKeys {
  return { key: latin1(key), end: rangeEnd === undefined ? '' : latin1(rangeEnd) };
}

/** How many answers a cache keeps, and for how long. */
export interface CacheBounds {
  readonly rangesMax: number;
  readonly msMax: number;
}

/** An answer that is kept, or still awaited. */
export class CachedRange {
  readonly id: string;
  readonly keys: CachedKeys;
  /** The past revision that was asked for, whose answer no write changes; 0: the current one. */
  readonly revision: number;
  readonly askedMs: number;
  response: Uint8Array | undefined = undefined;
  /** Something has been written to its keys, so the answer must not be kept. */
  isStale = false;

  constructor(id: string, keys: CachedKeys, revision: number, askedMs: number) {
    this.id = id;
    this.keys = keys;
    this.revision = revision;
    this.askedMs = askedMs;
  }
}

export class RangeCache {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** The kept answers by the name of their request; those used last are at the end. */
  readonly #kept = new Map<string, CachedRange>();
  /** Kept and awaited answers that writes can change: those about a single key by that key. */
  readonly #ofKey = new Map<string, Set<CachedRange>>();
  /** Kept and awaited answers that writes can change and that are about more than one key. */
  readonly #ofMany = new Set<CachedRange>();
  readonly #bounds: CacheBounds;
  #bytes = 0;

  constructor(
    clock: Pick<Clock, 'monotonicMs'>,
    bounds: CacheBounds = { rangesMax: CACHED_RANGES_MAX, msMax: CACHED_MS_MAX },
  ) {
    this.#bounds = bounds;
    this.#clock = clock;
  }

  get size(): number {
    return this.#kept.size;
  }

  /** The kept answer to the request with this name; undefined when there is none. */
  get(id: string): Uint8Array | undefined {
    const range = this.#kept.get(id);
    if (range === undefined) return undefined;
    this.#kept.delete(id);
    if (this.#clock.monotonicMs() - range.askedMs >= this.#bounds.msMax) {
      this.#forget(range);
      return undefined;
    }
    this.#kept.set(id, range);
    return range.response;
  }

  /** Announces an answer that is awaited. It must end in {@link keep} or {@link abandon}. */
  expect(id: string, keys: CachedKeys, revision: number): CachedRange {
    const range = new CachedRange(id, keys, revision, this.#clock.monotonicMs());
    if (revision !== 0) return range;
    if (keys.end !== '') {
      this.#ofMany.add(range);
    } else {
      const others = this.#ofKey.get(keys.key);
      if (others === undefined) this.#ofKey.set(keys.key, new Set([range]));
      else others.add(range);
    }
    return range;
  }

  /** Keeps an answer, whose bytes must not change any more. */
  keep(range: CachedRange, response: Uint8Array): void {
    if (range.isStale || response.length > ANSWER_BYTES_MAX) return this.#forget(range);
    const former = this.#kept.get(range.id);
    if (former !== undefined) this.#remove(former);
    range.response = response;
    this.#kept.set(range.id, range);
    this.#bytes += response.length;
    for (const oldest of this.#kept.values()) {
      if (this.#kept.size <= this.#bounds.rangesMax && this.#bytes <= CACHED_BYTES_MAX) break;
      this.#remove(oldest);
    }
  }

  abandon(range: CachedRange): void {
    this.#forget(range);
  }

  /** Drops answers about `key`, or about keys from there to `end`: something was written there. */
  invalidate({ key, end }: CachedKeys): void {
    if (end === '') {
      for (const range of this.#ofKey.get(key) ?? []) this.#remove(range);
    } else {
      for (const [each, ranges] of this.#ofKey) {
        if (!overlap({ key, end }, { key: each, end: '' })) continue;
        for (const range of ranges) this.#remove(range);
      }
    }
    for (const range of this.#ofMany) if (overlap({ key, end }, range.keys)) this.#remove(range);
  }

  /** Drops answers from before `revision`: the cluster has compacted them and would refuse them. */
  compact(revision: number): void {
    for (const range of this.#kept.values()) {
      if (range.revision !== 0 && range.revision < revision) this.#remove(range);
    }
  }

  #remove(range: CachedRange): void {
    if (this.#kept.get(range.id) === range) this.#kept.delete(range.id);
    this.#forget(range);
  }

  /** Marks a range as stale, and removes it from everything but `#kept`. */
  #forget(range: CachedRange): void {
    this.#bytes -= range.response?.length ?? 0;
    range.response = undefined;
    range.isStale = true;
    this.#ofMany.delete(range);
    const ofKey = this.#ofKey.get(range.keys.key);
    if (ofKey?.delete(range) === true && ofKey.size === 0) this.#ofKey.delete(range.keys.key);
  }
}

export function overlap(a: CachedKeys, b: CachedKeys): boolean {
  return isBefore(a.key, b) && isBefore(b.key, a);
}

/** Whether `key` comes before the end of a range. */
function isBefore(key: string, range: CachedKeys): boolean {
  if (range.end === '') return key <= range.key;
  return range.end === '\0' || key < range.end;
}
