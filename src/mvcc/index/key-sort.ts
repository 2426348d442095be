/**
 * Sorts slab entries by their bytes with an MSD radix sort. Its time is linear in the bytes that
 * distinguish the entries, whatever they are, and its loops read independent addresses, so the CPU
 * overlaps their cache misses.
 */
import type { ByteSlabs, SlabRef } from '../../base/byte-slabs.ts';
import type { Steps } from '../../base/steps.ts';
import { inSteps, STEP_KEYS } from './in-steps.ts';

/** A digit is a byte plus one; 0 stands for the end of an entry. */
const DIGITS = 257;
/** Segments up to this length are sorted by insertion. */
const INSERTION_LENGTH_MAX = 12;

/** `refs[start, end)`, whose first `depth` bytes are equal. */
interface Segment {
  readonly start: number;
  readonly end: number;
  readonly depth: number;
}

export class KeySort {
  readonly #slabs: ByteSlabs;
  readonly #refs: Uint32Array;
  readonly #scattered: Uint32Array;
  readonly #digits: Uint16Array;
  /** For each digit its count, then the next position in `#scattered`. */
  readonly #positions = new Uint32Array(DIGITS);
  readonly #pending: Segment[] = [];

  /** The entries of `refs` must be distinct. */
  constructor(slabs: ByteSlabs, refs: Uint32Array) {
    this.#slabs = slabs;
    this.#refs = refs;
    this.#scattered = new Uint32Array(refs.length);
    this.#digits = new Uint16Array(refs.length);
  }

  /** Sorts `refs` in place. */
  *run(): Steps {
    this.#add({ start: 0, end: this.#refs.length, depth: 0 });
    let keys = 0;
    for (let segment = this.#pending.pop(); segment !== undefined; segment = this.#pending.pop()) {
      yield* this.#partition(segment);
      keys += segment.end - segment.start;
      if (keys < STEP_KEYS) continue;
      keys = 0;
      yield;
    }
  }

  /** Orders the segment by the first byte in which its entries differ. */
  *#partition({ start, end, depth: equal }: Segment): Steps {
    const positions = this.#positions.fill(0);
    const first = this.#refs[start] as SlabRef;
    let depth = this.#slabs.length(first);
    yield* inSteps(start + 1, end, (from, to) => {
      for (let at = from; at < to && depth > equal; at++) {
        depth = this.#slabs.commonPrefix(first, this.#refs[at] as SlabRef, equal, depth);
      }
    });
    yield* inSteps(start, end, (from, to) => this.#count(from, to, depth));
    for (let digit = 0, position = start; digit < DIGITS; digit++) {
      const count = positions[digit] as number;
      positions[digit] = position;
      position += count;
    }
    yield* inSteps(start, end, (from, to) => this.#scatter(from, to));
    this.#refs.set(this.#scattered.subarray(start, end), start);
    for (let digit = 0, from = start; from < end; digit++) {
      const to = positions[digit] as number;
      if (to - from > 1) this.#add({ start: from, end: to, depth: depth + 1 });
      from = to;
    }
  }

  #count(from: number, to: number, depth: number): void {
    const digits = this.#digits;
    const counts = this.#positions;
    for (let at = from; at < to; at++) {
      digits[at] = this.#slabs.byteAt(this.#refs[at] as SlabRef, depth) + 1;
    }
    for (let at = from; at < to; at++) {
      const digit = digits[at] as number;
      counts[digit] = (counts[digit] as number) + 1;
    }
  }

  #scatter(from: number, to: number): void {
    const positions = this.#positions;
    for (let at = from; at < to; at++) {
      const digit = this.#digits[at] as number;
      const position = positions[digit] as number;
      positions[digit] = position + 1;
      this.#scattered[position] = this.#refs[at] as SlabRef;
    }
  }

  #add(segment: Segment): void {
    if (segment.end - segment.start > INSERTION_LENGTH_MAX) this.#pending.push(segment);
    else this.#sortByInsertion(segment);
  }

  #sortByInsertion({ start, end, depth }: Segment): void {
    const refs = this.#refs;
    for (let next = start + 1; next < end; next++) {
      const ref = refs[next] as SlabRef;
      let at = next;
      for (; at > start && this.#isBelow(ref, refs[at - 1] as SlabRef, depth); at--) {
        refs[at] = refs[at - 1] as SlabRef;
      }
      refs[at] = ref;
    }
  }

  #isBelow(a: SlabRef, b: SlabRef, equal: number): boolean {
    const depth = this.#slabs.commonPrefix(a, b, equal);
    return this.#slabs.byteAt(a, depth) < this.#slabs.byteAt(b, depth);
  }
}
