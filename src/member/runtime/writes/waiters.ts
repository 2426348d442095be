/**
 * The writes that wait for their outcome, by request ID and in order of arrival; the counterpart of
 * etcd's `pkg/wait`.
 *
 * This is an intrusive hash table and list instead of a `Map`. With one insert and one delete per
 * request, V8 keeps replacing a Map's backing table. A dead table in old space keeps its successors
 * and their requests alive through young-generation collections, which cost 1.7 KB per put.
 */
import { assert } from '../../../base/assert.ts';
import { lowHalf } from '../../../base/halves.ts';

/** Only {@link Waiters} may write the links. */
export class Waiter {
  readonly id: bigint;
  /** Monotonic time of its arrival. */
  readonly startMs: number;
  nextInBucket: this | undefined = undefined;
  previous: this | undefined = undefined;
  next: this | undefined = undefined;

  constructor(id: bigint, startMs: number) {
    this.id = id;
    this.startMs = startMs;
  }
}

const BUCKETS_MIN = 64;
/** A table with more buckets shrinks to {@link BUCKETS_MIN} when it becomes empty. */
const BUCKETS_KEPT_MAX = 4096;

export class Waiters<W extends Waiter> {
  /** Hash chains, by the low bits of the ID. The number of buckets is a power of two. */
  #buckets: (W | undefined)[] = emptyBuckets(BUCKETS_MIN);
  #mask = BUCKETS_MIN - 1;
  #size = 0;
  /** Head and tail of a doubly linked list of all waiters, in order of arrival. */
  #oldest: W | undefined;
  #newest: W | undefined;

  get size(): number {
    return this.#size;
  }

  get oldest(): W | undefined {
    return this.#oldest;
  }

  /** The waiter's ID must be unique. */
  add(waiter: W): void {
    waiter.previous = this.#newest;
    if (this.#newest === undefined) this.#oldest = waiter;
    else this.#newest.next = waiter;
    this.#newest = waiter;
    this.#size++;
    if (this.#size > this.#buckets.length) this.#rebuild(2 * this.#buckets.length);
    else this.#link(waiter);
  }

  /** Oldest first. None may be removed during the iteration. */
  *[Symbol.iterator](): Iterator<W> {
    for (let waiter = this.#oldest; waiter !== undefined; waiter = waiter.next) yield waiter;
  }

  checkInvariants(): void {
    let count = 0;
    let previous: W | undefined;
    for (let waiter = this.#oldest; waiter !== undefined; waiter = waiter.next) {
      assert(waiter.previous === previous, 'waiters: the next and previous links must agree');
      assert(this.find(waiter.id) === waiter, 'waiters: each must be found by its ID');
      previous = waiter;
      count++;
    }
    assert(previous === this.#newest, 'waiters: the newest must be last in the list');
    assert(count === this.#size, 'waiters: the size must match the list');
  }

  /** A member's IDs are sequential, so their low bits are a good hash. */
  #bucketOf(id: bigint): number {
    return lowHalf(id) & this.#mask;
  }

  find(id: bigint): W | undefined {
    let waiter = this.#buckets[this.#bucketOf(id)];
    while (waiter !== undefined && waiter.id !== id) waiter = waiter.nextInBucket;
    return waiter;
  }

  #link(waiter: W): void {
    const bucket = this.#bucketOf(waiter.id);
    waiter.nextInBucket = this.#buckets[bucket];
    this.#buckets[bucket] = waiter;
  }

  /** Also clears the waiter's links, so that a dead waiter in old space keeps no others alive. */
  remove(waiter: W): void {
    const { previous, next, nextInBucket } = waiter;
    if (previous === undefined) this.#oldest = next;
    else previous.next = next;
    if (next === undefined) this.#newest = previous;
    else next.previous = previous;
    const bucket = this.#bucketOf(waiter.id);
    let before = this.#buckets[bucket];
    if (before === waiter) this.#buckets[bucket] = nextInBucket;
    else {
      while (before !== undefined && before.nextInBucket !== waiter) before = before.nextInBucket;
      assert(before !== undefined, 'waiters: the waiter to remove must be in its chain');
      before.nextInBucket = nextInBucket;
    }
    waiter.previous = undefined;
    waiter.next = undefined;
    waiter.nextInBucket = undefined;
    this.#size--;
    if (this.#size === 0 && this.#buckets.length > BUCKETS_KEPT_MAX) this.#rebuild(BUCKETS_MIN);
  }

  #rebuild(buckets: number): void {
    this.#buckets = emptyBuckets(buckets);
    this.#mask = buckets - 1;
    for (let waiter = this.#oldest; waiter !== undefined; waiter = waiter.next) this.#link(waiter);
  }
}

function emptyBuckets<W>(count: number): (W | undefined)[] {
  return Array.from<W | undefined>({ length: count }).fill(undefined);
}
