/**
 * A hash table from key to slot, for O(1) lookups where the B+tree takes O(log n). Collision chains
 * are linked through the slot records. The table grows by one bucket at a time (linear hashing), so
 * no insert ever waits for all keys to be rehashed.
 */
import { assert } from '../../base/assert.ts';
import type { ByteSlabs } from '../../base/byte-slabs.ts';
import type { Steps } from '../../base/steps.ts';
import { inSteps } from './in-steps.ts';
import { NO_SLOT, type Slot } from './slot.ts';
import { NO_NEXT, rowOf, type SlotColumns } from './slot-columns.ts';

const PAGE_SHIFT = 12;
const PAGE_BUCKETS = 2 ** PAGE_SHIFT;
/**
 * Maximum chain length that a lookup follows before it falls back to the tree. This bounds the cost
 * of hash flooding.
 */
const PROBES_MAX = 16;
/** Only this many trailing bytes of a key are hashed. Similar keys usually differ at the end. */
const HASHED_BYTES_MAX = 256;
/** `prefetch` handles at most this many keys, and `PREFETCHED_SLOTS` slots of each hash chain. */
export const PREFETCHED_KEYS = 256;
const PREFETCHED_SLOTS = 3;

export class SlotTable {
  readonly #slabs: ByteSlabs;
  readonly #columns: SlotColumns;
  /** First slot of each bucket, NO_NEXT for none. */
  readonly #heads: Uint32Array[] = [newPage()];
  /** The number of buckets in use, in the range [`#half`, 2 * `#half`). */
  #buckets = 1;
  /**
   * The largest power of two <= `#buckets`. A key's bucket is `hash % (2 * #half)` if that bucket
   * exists, otherwise `hash % #half`.
   */
  #half = 1;
  #size = 0;
  readonly #prefetched = new Uint32Array(PREFETCHED_KEYS);

  constructor(slabs: ByteSlabs, columns: SlotColumns) {
    this.#slabs = slabs;
    this.#columns = columns;
  }

  get bytesUsed(): number {
    return this.#heads.length * PAGE_BUCKETS * 4;
  }

  /** The slot of `key`; NO_SLOT if it is absent; undefined if the chain exceeds PROBES_MAX. */
  find(key: Uint8Array, hash: number = hashOf(key)): Slot | undefined {
    let slot = this.#head(this.#bucketOf(hash));
    for (let probes = 0; slot !== NO_NEXT; probes++) {
      if (probes === PROBES_MAX) return undefined;
      const page = this.#columns.page(slot);
      const row = rowOf(slot);
      if (page.hash(row) === hash && this.#slabs.equals(page.key(row), key)) return slot;
      slot = page.next(row);
    }
    return NO_SLOT;
  }

  /** Adds a slot. Its key must already be stored, and be unique. */
  add(slot: Slot, hash: number): void {
    this.#size++;
    if (this.#size > this.#buckets) this.#split();
    this.#columns.page(slot).setHash(rowOf(slot), hash);
    this.#link(slot, this.#bucketOf(hash));
  }

  /**
   * Grows the table so that `count` more slots need no split. One pass in the order of the slots is
   * many times faster than splits, which follow chains. No slot may have been removed, and the table
   * cannot be used until the last step.
   */
  *reserve(count: number): Steps {
    if (this.#size + count <= this.#buckets) return;
    while (this.#half < this.#size + count) this.#half *= 2;
    this.#buckets = this.#half;
    for (const page of this.#heads) page.fill(NO_NEXT);
    yield* inSteps(this.#heads.length * PAGE_BUCKETS, this.#buckets, (_, to) => {
      while (this.#heads.length * PAGE_BUCKETS < to) this.#heads.push(newPage());
    });
    yield* inSteps(0, this.#size, (from, to) => {
      for (let slot = from; slot < to; slot++) this.#link(slot, this.#bucketOf(this.#hash(slot)));
    });
  }

  /**
   * Brings the chains of `keys` into the CPU's cache. A lookup waits for one cache miss after the
   * other; here each loop reads independent addresses, so the CPU overlaps their misses.
   */
  prefetch(keys: readonly Uint8Array[]): void {
    const chain = this.#prefetched;
    const count = Math.min(keys.length, chain.length);
    for (let at = 0; at < count; at++) chain[at] = this.#bucketOf(hashOf(keys[at] as Uint8Array));
    for (let at = 0; at < count; at++) chain[at] = this.#head(chain[at] as number);
    for (let left = count, depth = 0; depth < PREFETCHED_SLOTS; depth++) {
      const unfinished = left;
      left = 0;
      // Drop the chains that have ended. Branchless: a misprediction would stall on the cache miss.
      for (let at = 0; at < unfinished; at++) {
        chain[left] = chain[at] as Slot;
        left += Number(chain[at] !== NO_NEXT);
      }
      for (let at = 0; at < left; at++) chain[at] = this.#nextOf(chain[at] as Slot);
    }
  }

  /** Removes a slot that is in use. */
  remove(slot: Slot): void {
    this.#size--;
    const bucket = this.#bucketOf(this.#hash(slot));
    const next = this.#columns.page(slot).next(rowOf(slot));
    let before = this.#head(bucket);
    if (before === slot) {
      this.#setHead(bucket, next);
      return;
    }
    while (this.#nextOf(before) !== slot) before = this.#nextOf(before);
    this.#columns.page(before).setNext(rowOf(before), next);
  }

  checkInvariants(): void {
    let size = 0;
    for (let bucket = 0; bucket < this.#buckets; bucket++) {
      for (let slot = this.#head(bucket); slot !== NO_NEXT; slot = this.#nextOf(slot)) {
        assert(
          this.#bucketOf(this.#hash(slot)) === bucket,
          'table: a slot must be in the bucket of its hash',
        );
        size++;
      }
    }
    assert(size === this.#size, 'table: the size must match the buckets');
  }

  /** Adds a bucket by splitting an existing one. */
  #split(): void {
    const added = this.#buckets;
    if (added === this.#heads.length * PAGE_BUCKETS) this.#heads.push(newPage());
    this.#buckets++;
    const divided = added - this.#half;
    if (this.#buckets === 2 * this.#half) this.#half *= 2;
    let slot = this.#head(divided);
    this.#setHead(divided, NO_NEXT);
    while (slot !== NO_NEXT) {
      const next = this.#nextOf(slot);
      this.#link(slot, this.#bucketOf(this.#hash(slot)));
      slot = next;
    }
  }

  #link(slot: Slot, bucket: number): void {
    this.#columns.page(slot).setNext(rowOf(slot), this.#head(bucket));
    this.#setHead(bucket, slot);
  }

  #bucketOf(hash: number): number {
    const bucket = hash & (2 * this.#half - 1);
    return bucket < this.#buckets ? bucket : bucket - this.#half;
  }

  #hash(slot: Slot): number {
    return this.#columns.page(slot).hash(rowOf(slot));
  }

  #nextOf(slot: Slot): number {
    return this.#columns.page(slot).next(rowOf(slot));
  }

  #head(bucket: number): number {
    return this.#heads[bucket >>> PAGE_SHIFT]?.[bucket & (PAGE_BUCKETS - 1)] as number;
  }

  #setHead(bucket: number, slot: number): void {
    (this.#heads[bucket >>> PAGE_SHIFT] as Uint32Array)[bucket & (PAGE_BUCKETS - 1)] = slot;
  }
}

function newPage(): Uint32Array {
  return new Uint32Array(PAGE_BUCKETS).fill(NO_NEXT);
}

/** A 31-bit hash of a key, using MurmurHash3's mixing steps. */
export function hashOf(key: Uint8Array): number {
  const { length } = key;
  let hash = length;
  let at = length > HASHED_BYTES_MAX ? length - HASHED_BYTES_MAX : 0;
  for (; at + 4 <= length; at += 4) {
    const word =
      (key[at] as number) |
      ((key[at + 1] as number) << 8) |
      ((key[at + 2] as number) << 16) |
      ((key[at + 3] as number) << 24);
    hash = mixed(hash, word);
  }
  let rest = 0;
  for (; at < length; at++) rest = (rest << 8) | (key[at] as number);
  hash = mixed(hash, rest);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) & 0x7fff_ffff;
}

function mixed(hash: number, word: number): number {
  const first = Math.imul(word, 0xcc9e2d51);
  const second = hash ^ Math.imul((first << 15) | (first >>> 17), 0x1b873593);
  return (Math.imul((second << 13) | (second >>> 19), 5) + 0xe6546b64) | 0;
}
