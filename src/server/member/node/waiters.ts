/**
 * Requests that were proposed and wait until their entry is applied. All have the same time-out, so
 * they run out of time in the order in which they began, and a search looks at the oldest only.
 *
 * A waiter is found by links between waiters, not by a Map. With an insert and a delete for each
 * request V8 replaces the tables of a Map all the time. A dead table in old space keeps the later
 * ones, and all requests in them, from cheap collection: 1.7 KB for each put.
 */
import { assert } from '../../../base/assert.ts';
import { lowHalf } from '../../../base/halves.ts';

type Settle<Outcome> = (outcome: Outcome) => void;

/** A request that waits. Only {@link Waiters} writes its links to others. */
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
/** A table with more chains is replaced by a small one when nobody waits any more. */
const BUCKETS_KEPT_MAX = 4096;

export class Waiters<Outcome> {
  readonly #timeoutMs: number;
  /** Chains of waiters with the same low bits in their ids; their number is a power of two. */
  #buckets: (Waiter<Outcome> | undefined)[] = emptyBuckets(BUCKETS_MIN);
  #mask = BUCKETS_MIN - 1;
  #size = 0;
  /** Ends of a list of all waiters, in the order in which they run out of time. */
  #oldest: Waiter<Outcome> | undefined;
  #newest: Waiter<Outcome> | undefined;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  get size(): number {
    return this.#size;
  }

  add(id: bigint, nowMs: number, settle: Settle<Outcome>): void {
    assert(!this.has(id), 'request ids are unique');
    this.join(new Waiter(id, nowMs, settle));
  }

  /** Adds a waiter that was made elsewhere. Its id must never have been used. */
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

  /** Whether a request with this id waits. */
  has(id: bigint): boolean {
    return this.#find(id) !== undefined;
  }

  /** Hands `outcome` to the request with this id, if it (still) waits; returns who waited. */
  settle(id: bigint, outcome: Outcome): Waiter<Outcome> | undefined {
    const waiter = this.#find(id);
    if (waiter !== undefined) this.#end(waiter, outcome);
    return waiter;
  }

  /**
   * Hands `outcome` to the waiter of `request`, and returns it if it still waited. If the request is a
   * waiter itself, nothing is looked up.
   */
  answer(request: { readonly id: bigint }, outcome: Outcome): Waiter<Outcome> | undefined {
    if (!(request instanceof Waiter)) return this.settle(request.id, outcome);
    if (!request.isWaiting) return undefined;
    this.#end(request, outcome);
    return request;
  }

  /** Ends every waiter whose time is over; `outcome` gives what to tell it. */
  expire(nowMs: number, outcome: (waiter: Waiter<Outcome>) => Outcome): void {
    for (let waiter = this.#oldest; waiter !== undefined; waiter = this.#oldest) {
      if (waiter.startMs + this.#timeoutMs > nowMs) return;
      this.#remove(waiter);
      waiter.settle(outcome(waiter));
    }
  }

  /** Ends all waiters, as the member stops. */
  settleAll(outcome: () => Outcome): void {
    this.expire(Number.POSITIVE_INFINITY, outcome);
  }

  checkInvariants(): void {
    let count = 0;
    let previous: Waiter<Outcome> | undefined;
    for (let waiter = this.#oldest; waiter !== undefined; waiter = waiter.next) {
      assert(waiter.previous === previous, 'waiters: linked both ways');
      assert(this.#find(waiter.id) === waiter, 'waiters: each is found by its id');
      previous = waiter;
      count++;
    }
    assert(previous === this.#newest, 'waiters: the newest is the last');
    assert(count === this.#size, 'waiters: the size is that of the list');
  }

  #end(waiter: Waiter<Outcome>, outcome: Outcome): void {
    this.#remove(waiter);
    waiter.settle(outcome);
  }

  /** Ids of one member grow by one, so their low bits spread them well. */
  #bucketOf(id: bigint): number {
    return lowHalf(id) & this.#mask;
  }

  #find(id: bigint): Waiter<Outcome> | undefined {
    let waiter = this.#buckets[this.#bucketOf(id)];
    while (waiter !== undefined && waiter.id !== id) waiter = waiter.nextInBucket;
    return waiter;
  }

  #link(waiter: Waiter<Outcome>): void {
    const bucket = this.#bucketOf(waiter.id);
    waiter.nextInBucket = this.#buckets[bucket];
    this.#buckets[bucket] = waiter;
  }

  /** Takes a waiter out and cuts its links: one that V8 still keeps must not keep others alive. */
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
