/**
 * An intrusive hash table of streams by ID. With one insert and one delete per RPC, a Map would
 * reallocate its backing table every few RPCs. A discarded table in V8's old generation then keeps
 * its successors and their streams alive in minor GCs, which costs a quarter of an empty RPC's
 * time.
 */
import { assert } from '../base/assert.ts';
import type { Stream } from './stream.ts';

const BUCKETS_MIN = 16;

export class StreamMap {
  /** The length is a power of two. Client stream IDs are odd, so the hash drops the low bit. */
  #buckets: (Stream | undefined)[] = emptyBuckets(BUCKETS_MIN);
  #mask = BUCKETS_MIN - 1;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: number): Stream | undefined {
    let stream = this.#buckets[(id >>> 1) & this.#mask];
    while (stream !== undefined && stream.id !== id) stream = stream.nextInBucket;
    return stream;
  }

  /** The stream's id must not be in use. */
  add(stream: Stream): void {
    if (this.#size > this.#mask) this.#rebuild(2 * this.#buckets.length);
    this.#size++;
    this.#link(stream);
  }

  /** The stream must be in the map. */
  remove(stream: Stream): void {
    const bucket = (stream.id >>> 1) & this.#mask;
    const next = stream.nextInBucket;
    let before = this.#buckets[bucket];
    if (before === stream) this.#buckets[bucket] = next;
    else {
      while (before !== undefined && before.nextInBucket !== stream) before = before.nextInBucket;
      assert(before !== undefined, 'stream map: the stream to remove must be in the map');
      before.nextInBucket = next;
    }
    stream.nextInBucket = undefined;
    this.#size--;
    // Shrink, so that an idle connection does not keep the large table from a burst.
    if (this.#size === 0 && this.#mask >= BUCKETS_MIN) this.#rebuild(BUCKETS_MIN);
  }

  /** Returns a copy, so callers may remove streams while iterating. */
  values(): Stream[] {
    const streams: Stream[] = [];
    for (const first of this.#buckets) {
      for (let stream = first; stream !== undefined; stream = stream.nextInBucket) {
        streams.push(stream);
      }
    }
    return streams;
  }

  checkInvariants(): void {
    const streams = this.values();
    assert(streams.length === this.#size, 'stream map: the size must match the chains');
    for (const stream of streams) {
      assert(this.get(stream.id) === stream, 'stream map: each stream must be found by its ID');
    }
  }

  #link(stream: Stream): void {
    const bucket = (stream.id >>> 1) & this.#mask;
    stream.nextInBucket = this.#buckets[bucket];
    this.#buckets[bucket] = stream;
  }

  #rebuild(buckets: number): void {
    const streams = this.values();
    this.#buckets = emptyBuckets(buckets);
    this.#mask = buckets - 1;
    for (const stream of streams) this.#link(stream);
  }
}

function emptyBuckets(count: number): (Stream | undefined)[] {
  return Array.from<Stream | undefined>({ length: count }).fill(undefined);
}
