/**
 * Sorts slab entries by their bytes with an in-place MSD radix sort. Its time is linear in the bytes
 * that distinguish the entries, whatever they are. Reading an entry misses the CPU's caches, so four
 * bytes are read at once, in loops of independent reads, whose misses the CPU overlaps.
 */
import type { ByteSlabs, SlabRef } from '../../base/byte-slabs.ts';
import type { Steps } from '../../base/steps.ts';
import { inSteps, STEP_KEYS } from './in-steps.ts';

const DIGITS = 256;
const WORD_BYTES = 4;
/** Segments up to this length are sorted by insertion. */
const INSERTION_LENGTH_MAX = 32;

/** An unsorted range `refs[start, end)`, whose entries share a prefix of `depth` bytes. */
interface Segment {
  readonly start: number;
  readonly end: number;
  readonly depth: number;
  /** How many bytes of each entry, starting at `depth`, are cached in `#words`. */
  readonly loaded: number;
}

export class KeySort {
  readonly #slabs: ByteSlabs;
  readonly #refs: Uint32Array;
  /** For each ref, four bytes of its entry, big-endian, with zeros after the entry's end. */
  readonly #words: Uint32Array;
  /** For each radix bucket (one per byte value): its next unfilled position, and its end. */
  readonly #next = new Uint32Array(DIGITS);
  readonly #ends = new Uint32Array(DIGITS);
  /** The lowest radix bucket that `#place` may not have filled yet. */
  #digit = 0;
  /** The number of entries processed since `sortUpTo` last yielded between two segments. */
  #stepKeys = 0;
  /** A stack of the unsorted segments, with the leftmost on top. */
  readonly #pending: Segment[] = [];

  /** The entries of `refs` must be distinct. */
  constructor(slabs: ByteSlabs, refs: Uint32Array) {
    this.#slabs = slabs;
    this.#refs = refs;
    this.#words = new Uint32Array(refs.length);
    if (refs.length > 1) this.#pending.push({ start: 0, end: refs.length, depth: 0, loaded: 0 });
  }

  /** The refs before this position are in their final order. */
  get sortedEnd(): number {
    return this.#pending.at(-1)?.start ?? this.#refs.length;
  }

  /** Sorts `refs` in place, from left to right, until {@link sortedEnd} has reached `target`. */
  *sortUpTo(target: number): Steps {
    while (this.sortedEnd < Math.min(target, this.#refs.length)) {
      const next = this.#pending.pop() as Segment;
      const segment = next.loaded > 0 ? next : yield* this.#load(next);
      const length = segment.end - segment.start;
      if (length <= INSERTION_LENGTH_MAX) this.#sortByInsertion(segment);
      else yield* this.#partition(segment);
      this.#stepKeys += length;
      if (this.#stepKeys < STEP_KEYS) continue;
      this.#stepKeys = 0;
      yield;
    }
  }

  /** Skips the segment's common prefix, and caches each entry's next four bytes in `#words`. */
  *#load({ start, end, depth: equal }: Segment): Steps<Segment> {
    const [slabs, refs, words] = [this.#slabs, this.#refs, this.#words];
    const first = refs[start] as SlabRef;
    let depth = slabs.length(first);
    yield* inSteps(start + 1, end, (from, to) => {
      for (let at = from; at < to && depth > equal; at++) {
        depth = slabs.commonPrefix(first, refs[at] as SlabRef, equal, depth);
      }
    });
    yield* inSteps(start, end, (from, to) => {
      for (let at = from; at < to; at++) words[at] = slabs.word(refs[at] as SlabRef, depth);
    });
    return { start, end, depth, loaded: WORD_BYTES };
  }

  /** Partitions the entries by their byte at `depth`, and queues each bucket for sorting. */
  *#partition({ start, end, depth, loaded }: Segment): Steps {
    const shift = 8 * (loaded - 1);
    const ends = this.#ends.fill(0);
    yield* inSteps(start, end, (from, to) => this.#count(from, to, shift));
    for (let digit = 0, position = start; digit < DIGITS; digit++) {
      this.#next[digit] = position;
      position += ends[digit] as number;
      ends[digit] = position;
    }
    this.#digit = 0;
    yield* inSteps(start, end, (from, to) => this.#place(to - from, shift));
    // Bucket 0 holds the entries with a NUL byte at `depth`, and at most one entry that ends there.
    // That entry sorts first, so move it to the front.
    let firstStart = start;
    yield* inSteps(start, ends[0] as number, (from, to) => {
      for (let at = from; at < to && firstStart === start; at++) {
        if (this.#slabs.length(this.#refs[at] as SlabRef) === depth) this.#swap(at, firstStart++);
      }
    });
    for (let digit = DIGITS - 1, to = end; to > firstStart; digit--) {
      const from = digit === 0 ? firstStart : (ends[digit - 1] as number);
      if (to - from > 1) {
        this.#pending.push({ start: from, end: to, depth: depth + 1, loaded: loaded - 1 });
      }
      to = from;
    }
  }

  #count(from: number, to: number, shift: number): void {
    const counts = this.#ends;
    for (let at = from; at < to; at++) {
      const digit = ((this.#words[at] as number) >>> shift) & 0xff;
      counts[digit] = (counts[digit] as number) + 1;
    }
  }

  /** Swaps `count` more entries into their radix buckets. */
  #place(count: number, shift: number): void {
    const next = this.#next;
    for (let left = count; left > 0; left--) {
      while (next[this.#digit] === this.#ends[this.#digit]) this.#digit++;
      const from = next[this.#digit] as number;
      const digit = ((this.#words[from] as number) >>> shift) & 0xff;
      const to = next[digit] as number;
      next[digit] = to + 1;
      this.#swap(from, to);
    }
  }

  #sortByInsertion({ start, end, depth }: Segment): void {
    for (let next = start + 1; next < end; next++) {
      for (let at = next; at > start && this.#isBelow(at, at - 1, depth); at--) {
        this.#swap(at, at - 1);
      }
    }
  }

  /** Whether the entry at `at` sorts before that at `other`. Their first `equal` bytes match. */
  #isBelow(at: number, other: number, equal: number): boolean {
    const word = this.#words[at] as number;
    const otherWord = this.#words[other] as number;
    if (word !== otherWord) return word < otherWord;
    const a = this.#refs[at] as SlabRef;
    const b = this.#refs[other] as SlabRef;
    const depth = this.#slabs.commonPrefix(a, b, equal);
    return this.#slabs.byteAt(a, depth) < this.#slabs.byteAt(b, depth);
  }

  #swap(a: number, b: number): void {
    const refs = this.#refs;
    const words = this.#words;
    const ref = refs[a] as SlabRef;
    const word = words[a] as number;
    refs[a] = refs[b] as SlabRef;
    words[a] = words[b] as number;
    refs[b] = ref;
    words[b] = word;
  }
}
