/** The number and total length of the distinct keys in a stream, in bounded memory. */

const SAMPLE_KEYS_MAX = 65_536;
/** Added to a key's length, so that short keys are sampled too. */
const BASE_WEIGHT = 64;

/**
 * Exact for small streams, apart from hash collisions. In larger ones a key stays in the sample
 * with a probability that grows with its length, so that a few long keys do not skew the total.
 */
export class DistinctKeys {
  /** Key lengths by hash. */
  readonly #sample = new Map<number, number>();
  #threshold = BASE_WEIGHT;

  add(key: Uint8Array): void {
    const hash = hashOf(key);
    if (this.#isSampled(hash, key.length)) this.#sample.set(hash, key.length);
    while (this.#sample.size > SAMPLE_KEYS_MAX) {
      this.#threshold *= 2;
      for (const [held, length] of this.#sample)
        if (!this.#isSampled(held, length)) this.#sample.delete(held);
    }
  }

  estimate(): { count: number; bytes: number } {
    const total = { count: 0, bytes: 0 };
    for (const length of this.#sample.values()) {
      const represented = 1 / this.#probability(length);
      total.count += represented;
      total.bytes += represented * length;
    }
    return total;
  }

  #probability(length: number): number {
    return Math.min(1, (BASE_WEIGHT + length) / this.#threshold);
  }

  #isSampled(hash: number, length: number): boolean {
    return hash / 2 ** 32 < this.#probability(length);
  }
}

/** FNV-1a with MurmurHash3's finalizer. Unlike the key index's hash, it covers all of a long key. */
function hashOf(key: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of key) hash = Math.imul(hash ^ byte, 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
