/**
 * Proposed requests that wait for their entry to be applied; the counterpart of etcd's `pkg/wait`.
 * All have the same timeout, so they expire in insertion order and expiry checks only the oldest.
 *
 * This is an intrusive hash table and list instead of a `Map`. With one insert and one delete per
 * request, V8 keeps replacing a Map's backing table. A dead table in old space keeps its successors
 * and their requests alive through young-generation collections, which cost 1.7 KB per put.
 */
import { assert } from '../../../base/assert.ts';
import { lowHalf } from '../../../base/halves.ts';

type Settle<Outcome> = (outcome: Outcome) => void;

/** One waiting request. Only {@link Waiters} may write `isWaiting` and the links. */
export class Waiter<Outcome> {
  readonly id: bigint;
  readonly startMs: number;
  readonly settle: Settle<Outcome>;
  isWaiting = false;
  nextInBucket: Waiter<Outcome> | undefined = undefined;
  previous: Waiter<Outcome> | undefined = undefined;
  next: Waiter<Outcome> | undefined = undefined;

  constructor(id: bigint, startMs: number, settle: Settle<Outcome>) {
    this.id = id;
    this.startMs = startMs;
    this.settle = settle;
  }
}

const BUCKETS_MIN = 64;
/** A table with more buckets shrinks to {@link BUCKETS_MIN} when it becomes empty. */
const BUCKETS_KEPT_MAX = 4096;

/** Calls each waiter's `settle` once, after removing the waiter, so `settle` may add others. */
export class Waiters<Outcome> {
  readonly #timeoutMs: number;
  /** Hash chains, by the low bits of the ID. The number of buckets is a power of two. */
  #buckets: (Waiter<Outcome> | undefined)[] = emptyBuckets(BUCKETS_MIN);
  #mask = BUCKETS_MIN - 1;
  #size = 0;
  /** Head and tail of a doubly linked list of all waiters, in order of expiry. */
  #oldest: Waiter<Outcome> | undefined;
  #newest: Waiter<Outcome> | undefined;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  get size(): number {
    return this.#size;
  }

  /** Registers a request. `nowMs` is monotonic, and starts its timeout. */
  add(id: bigint, nowMs: number, settle: Settle<Outcome>): void {
    assert(!this.has(id), 'request ids are unique');
    this.join(new Waiter(id, nowMs, settle));
  }

  /** Like {@link add} for a waiter built by the caller, without the check that its ID is unique. */
  join(waiter: Waiter<Outcome>): void {
    waiter.isWaiting = true;
    waiter.previous = this.#newest;
    if (this.#newest === undefined) this.#oldest = waiter;
    else this.#newest.next = waiter;
    this.#newest = waiter;
    this.#size++;
    if (this.#size > this.#buckets.length) this.#rebuild(2 * this.#buckets.length);
    else this.#link(waiter);
  }

  /** Oldest first. None may be removed during the iteration. */
  *[Symbol.iterator](): Iterator<Waiter<Outcome>> {
    for (let waiter = this.#oldest; waiter !== undefined; waiter = waiter.next) yield waiter;
  }

  has(id: bigint): boolean {
    return this.find(id) !== undefined;
  }

  /** Completes the request `id` and returns its waiter; undefined if no such request is waiting. */
  settle(id: bigint, outcome: Outcome): Waiter<Outcome> | undefined {
    const waiter = this.find(id);
    if (waiter !== undefined) this.#complete(waiter, outcome);
    return waiter;
  }

  /**
   * Like {@link settle}, but skips the lookup if `request` is itself a waiter, as a `LocalRequest`
   * is.
   */
  settleRequest(request: { readonly id: bigint }, outcome: Outcome): Waiter<Outcome> | undefined {
    if (!(request instanceof Waiter)) return this.settle(request.id, outcome);
    if (!request.isWaiting) return undefined;
    this.#complete(request, outcome);
    return request;
  }

  /** Completes every waiter that has timed out at `nowMs` with the result of `outcome`. */
  expire(nowMs: number, outcome: (waiter: Waiter<Outcome>) => Outcome): void {
    for (let waiter = this.#oldest; waiter !== undefined; waiter = this.#oldest) {
      if (waiter.startMs + this.#timeoutMs > nowMs) return;
      this.#remove(waiter);
      waiter.settle(outcome(waiter));
    }
  }

  /** Completes all waiters, at shutdown. */
  settleAll(outcome: () => Outcome): void {
    this.expire(Number.POSITIVE_INFINITY, outcome);
  }

  checkInvariants(): void {
    let count = 0;
    let previous: Waiter<Outcome> | undefined;
    for (let waiter = this.#oldest; waiter !== undefined; waiter = waiter.next) {
      assert(waiter.previous === previous, 'waiters: linked both ways');
      assert(this.find(waiter.id) === waiter, 'waiters: each is found by its id');
      previous = waiter;
      count++;
    }
    assert(previous === this.#newest, 'waiters: the newest is the last');
    assert(count === this.#size, 'waiters: the size is that of the list');
  }

  #complete(waiter: Waiter<Outcome>, outcome: Outcome): void {
    this.#remove(waiter);
    waiter.settle(outcome);
  }

  /** A member's IDs are sequential, so their low bits are a good hash. */
  #bucketOf(id: bigint): number {
    return lowHalf(id) & this.#mask;
  }

  find(id: bigint): Waiter<Outcome> | undefined {
    let waiter = this.#buckets[this.#bucketOf(id)];
    while (waiter !== undefined && waiter.id !== id) waiter = waiter.nextInBucket;
    return waiter;
  }

  #link(waiter: Waiter<Outcome>): void {
    const bucket = this.#bucketOf(waiter.id);
    waiter.nextInBucket = this.#buckets[bucket];
    this.#buckets[bucket] = waiter;
  }

  /** Also clears the waiter's links, so that a dead waiter in old space keeps no others alive. */
  #remove(waiter: Waiter<Outcome>): void {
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
      assert(before !== undefined, 'waiters: it is in its chain');
      before.nextInBucket = nextInBucket;
    }
    waiter.isWaiting = false;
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

function emptyBuckets<Outcome>(count: number): (Waiter<Outcome> | undefined)[] {
  return Array.from<Waiter<Outcome> | undefined>({ length: count }).fill(undefined);
}
