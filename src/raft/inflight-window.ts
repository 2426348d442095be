/**
 * The in-flight appends to one follower, like etcd's `Inflights`. Their count and total size are
 * bounded, so that a slow follower or a lost connection cannot make them accumulate.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/ids.ts';

export interface InflightLimits {
  /** Maximum number of in-flight appends. */
  readonly messagesMax: number;
  /** Maximum total size of their entries. The append that crosses the limit is still sent. */
  readonly bytesMax: number;
}

/** A ring buffer of the appends, in the order they were sent. */
export class InflightWindow {
  readonly #limits: InflightLimits;
  /** Last index of each append. */
  #indexes = new Float64Array(0);
  #sizes = new Float64Array(0);
  #start = 0;
  #count = 0;
  #bytes = 0;

  constructor(limits: InflightLimits) {
    this.#limits = limits;
  }

  get count(): number {
    return this.#count;
  }

  get isFull(): boolean {
    return this.#count >= this.#limits.messagesMax || this.#bytes >= this.#limits.bytesMax;
  }

  /** Records an append of `bytes` whose last entry is `lastIndex`. */
  add(lastIndex: LogIndex, bytes: number): void {
    assert(!this.isFull, 'an append must not be sent while the window is full');
    if (this.#indexes.length === 0) {
      this.#indexes = new Float64Array(this.#limits.messagesMax);
      this.#sizes = new Float64Array(this.#limits.messagesMax);
    }
    const at = (this.#start + this.#count) % this.#indexes.length;
    this.#indexes[at] = lastIndex;
    this.#sizes[at] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Frees the appends that end at or before `index`, which the follower has acknowledged. */
  freeTo(index: LogIndex): void {
    while (this.#count > 0 && (this.#indexes[this.#start] as number) <= index) {
      this.#bytes -= this.#sizes[this.#start] as number;
      this.#start = (this.#start + 1) % this.#indexes.length;
      this.#count--;
    }
  }

  /**
   * Once half of `messagesMax` is used, counts neighbouring appends that end at or before `index`
   * as one. The merged ones stay small, since each is freed only as a whole.
   */
  mergeTo(index: LogIndex): void {
    const { messagesMax, bytesMax } = this.#limits;
    if (2 * this.#count < messagesMax) return;
    const mergedBytesMax = (8 * bytesMax) / messagesMax;
    const slot = (nth: number): number => (this.#start + nth) % messagesMax;
    let last = 0;
    for (let nth = 1; nth < this.#count; nth++) {
      const end = this.#indexes[slot(nth)] as number;
      const bytes = this.#sizes[slot(nth)] as number;
      const mergedBytes = bytes + (this.#sizes[slot(last)] as number);
      const isMerged = end <= index && mergedBytes <= mergedBytesMax;
      if (!isMerged) last++;
      this.#indexes[slot(last)] = end;
      this.#sizes[slot(last)] = isMerged ? mergedBytes : bytes;
    }
    this.#count = last + 1;
  }

  clear(): void {
    this.#start = 0;
    this.#count = 0;
    this.#bytes = 0;
  }

  checkInvariants(): void {
    assert(this.#count <= this.#limits.messagesMax, 'count <= messagesMax');
    let bytes = 0;
    let last = 0;
    for (let nth = 0; nth < this.#count; nth++) {
      const at = (this.#start + nth) % this.#indexes.length;
      bytes += this.#sizes[at] as number;
      assert((this.#indexes[at] as number) > last, 'the appends in flight must be in log order');
      last = this.#indexes[at] as number;
    }
    assert(this.#bytes === bytes, 'the byte count must match the appends in flight');
  }
}
