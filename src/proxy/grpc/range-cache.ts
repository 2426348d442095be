/**
 * An LRU cache of range responses for serializable reads, invalidated by writes. It cannot see
 * writes that bypass this proxy, so entries also expire after a short time.
 */
import { latin1 } from '../../base/bytes.ts';
import type { Clock } from '../../base/ports/clock.ts';

/** Maximum number of entries, as in etcd's proxy. The least recently used are evicted. */
export const CACHED_RANGES_MAX = 2048;
/** Maximum total size of the cached responses. The least recently used are evicted. */
export const CACHED_BYTES_MAX = 64 * 1024 * 1024;
/** A larger response is not cached, because it would evict many others. */
const RESPONSE_BYTES_MAX = CACHED_BYTES_MAX / 64;
/** The age at which an entry expires. */
export const CACHED_MS_MAX = 10_000;

/** Keys as latin1 text. `end` is as in requests: `''` for one key, `\0` for all from `key` on. */
export interface CachedKeys {
  readonly key: string;
  readonly end: string;
}

export function keysOf(key: Uint8Array, rangeEnd?: Uint8Array): CachedKeys {
  return { key: latin1(key), end: rangeEnd === undefined ? '' : latin1(rangeEnd) };
}

/** A cache's maximum entry count, entry age and total size. */
export interface CacheBounds {
  readonly rangesMax: number;
  readonly msMax: number;
  readonly bytesMax: number;
}

/** A cache entry, whose response may still be pending. */
export class CachedRange {
  readonly id: string;
  readonly keys: CachedKeys;
  /** As requested; 0 or less is the current one. Writes do not invalidate historical reads. */
  readonly revision: number;
  readonly requestedMs: number;
  /** The revision of the last change that the proxy had seen by then. */
  changedAt = 0;
  response: Uint8Array | undefined = undefined;
  /** The entry was invalidated, so a pending response must not be cached. */
  isStale = false;

  constructor(id: string, keys: CachedKeys, revision: number, requestedMs: number) {
    this.id = id;
    this.keys = keys;
    this.revision = revision;
    this.requestedMs = requestedMs;
  }
}

export class RangeCache {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** Completed entries by request ID, least recently used first. */
  readonly #entries = new Map<string, CachedRange>();
  /** Invalidation index of single-key entries at the current revision, including pending ones. */
  readonly #byKey = new Map<string, Set<CachedRange>>();
  /** Multi-key entries at the current revision, including pending ones. Every write scans them. */
  readonly #multiKey = new Set<CachedRange>();
  readonly #bounds: CacheBounds;
  #bytes = 0;
  /** The newest change that has passed through the proxy. It expires, in case of a restore. */
  #change = { revision: 0, seenMs: 0 };

  constructor(clock: Pick<Clock, 'monotonicMs'>, bounds: Partial<CacheBounds> = {}) {
    this.#bounds = {
      rangesMax: CACHED_RANGES_MAX,
      msMax: CACHED_MS_MAX,
      bytesMax: CACHED_BYTES_MAX,
      ...bounds,
    };
    this.#clock = clock;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The cached response for `id`; undefined if it is missing or has expired. */
  get(id: string): Uint8Array | undefined {
    const range = this.#entries.get(id);
    if (range === undefined) return undefined;
    this.#entries.delete(id);
    if (this.#clock.monotonicMs() - range.requestedMs >= this.#bounds.msMax) {
      this.#forget(range);
      return undefined;
    }
    this.#entries.set(id, range);
    return range.response;
  }

  /** Registers an in-flight range. The caller must follow with {@link keep} or {@link abandon}. */
  expect(id: string, keys: CachedKeys, revision: number): CachedRange {
    const range = new CachedRange(id, keys, revision, this.#clock.monotonicMs());
    if (revision > 0) return range;
    range.changedAt = this.#changedAt;
    if (keys.end !== '') {
      this.#multiKey.add(range);
    } else {
      this.#byKey.getOrInsertComputed(keys.key, () => new Set()).add(range);
    }
    return range;
  }

  /** A client has been shown a change at this revision, which a member that lags may lack. */
  noteChange(revision: number): void {
    if (revision > this.#changedAt) this.#change = { revision, seenMs: this.#clock.monotonicMs() };
  }

  /**
   * Caches a response without copying it, unless it is stale or too large. `revision` is the one in
   * its header, which matters unless the read was linearizable.
   */
  keep(range: CachedRange, response: Uint8Array, revision: number = Infinity): void {
    const isStale = range.isStale || revision < range.changedAt;
    if (isStale || response.length > RESPONSE_BYTES_MAX) return this.#forget(range);
    const previous = this.#entries.get(range.id);
    if (previous !== undefined) this.#remove(previous);
    range.response = response;
    this.#entries.set(range.id, range);
    this.#bytes += response.length;
    for (const oldest of this.#entries.values()) {
      if (this.#entries.size <= this.#bounds.rangesMax && this.#bytes <= this.#bounds.bytesMax)
        break;
      this.#remove(oldest);
    }
  }

  abandon(range: CachedRange): void {
    this.#forget(range);
  }

  /** Drops the entries that overlap the written keys. */
  invalidate({ key, end }: CachedKeys): void {
    if (end === '') {
      for (const range of this.#byKey.get(key) ?? []) this.#remove(range);
    } else {
      for (const [each, ranges] of this.#byKey) {
        if (!overlap({ key, end }, { key: each, end: '' })) continue;
        for (const range of ranges) this.#remove(range);
      }
    }
    for (const range of this.#multiKey) if (overlap({ key, end }, range.keys)) this.#remove(range);
  }

  /** Drops entries for revisions before `revision`, which the cluster now rejects as compacted. */
  compact(revision: number): void {
    for (const range of this.#entries.values()) {
      if (range.revision > 0 && range.revision < revision) this.#remove(range);
    }
  }

  get #changedAt(): number {
    const { revision, seenMs } = this.#change;
    return this.#clock.monotonicMs() - seenMs < this.#bounds.msMax ? revision : 0;
  }

  #remove(range: CachedRange): void {
    if (this.#entries.get(range.id) === range) this.#entries.delete(range.id);
    this.#forget(range);
  }

  /** Marks a range as stale, and removes it from everything but `#entries`. */
  #forget(range: CachedRange): void {
    this.#bytes -= range.response?.length ?? 0;
    range.response = undefined;
    range.isStale = true;
    this.#multiKey.delete(range);
    const ofKey = this.#byKey.get(range.keys.key);
    if (ofKey?.delete(range) === true && ofKey.size === 0) this.#byKey.delete(range.keys.key);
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
