/**
 * Counts what peers make the server hold for them: bodies that nobody has taken, answers that they
 * do not read, and what each open stream takes.
 */
import { assert } from '../base/assert.ts';

/** Most bytes that one connection makes the server hold; beyond, nothing more is held for it. */
export const HELD_BYTES_MAX = 268_435_456;
/**
 * Most bytes that all connections of a server make it hold together. Beyond, those that hold little
 * go on: {@link HELD_BYTES_SHARE} each.
 */
export const HELD_BYTES_TOTAL_MAX = 1_073_741_824;
/** Bytes that a connection may always make the server hold, whatever others do. */
export const HELD_BYTES_SHARE = 1_048_576;

/** Threads that can count in one total, and numbers between theirs: each has a cache line of its own. */
const THREADS = 33;
const STRIDE = 8;

/** Bytes held for all connections of a server, in all of its threads. */
export class MemoryBudget {
  readonly memory: SharedArrayBuffer;
  readonly #cells: Float64Array;
  readonly #own: number;

  /** Further threads give the `memory` of the first one, and their numbers from 1 on. */
  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(THREADS * STRIDE * 8), thread = 0) {
    assert(thread < THREADS, 'held bytes: a cell for each thread');
    this.memory = memory;
    this.#cells = new Float64Array(memory);
    this.#own = thread * STRIDE;
  }

  get bytes(): number {
    let bytes = 0;
    for (let at = 0; at < THREADS * STRIDE; at += STRIDE) bytes += this.#cells[at] as number;
    return bytes;
  }

  add(bytes: number): void {
    this.#cells[this.#own] = (this.#cells[this.#own] as number) + bytes;
  }
}

/** Bytes held for one connection. */
export class ConnectionBudget {
  readonly #total: MemoryBudget;
  #bytes = 0;

  constructor(total: MemoryBudget) {
    this.#total = total;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Whether `bytes` more may be held. Until a bound is reached this is true of any number, so that
   * an answer larger than all bounds can be given to who reads it.
   */
  hasRoom(bytes: number): boolean {
    if (this.#bytes >= HELD_BYTES_MAX) return false;
    return this.#bytes + bytes <= HELD_BYTES_SHARE || this.#total.bytes < HELD_BYTES_TOTAL_MAX;
  }

  add(bytes: number): void {
    this.#bytes += bytes;
    this.#total.add(bytes);
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
    this.#total.add(-bytes);
  }

  checkInvariants(): void {
    assert(this.#bytes >= 0, 'held bytes: more was released than held');
    assert(this.#total.bytes >= this.#bytes, 'held bytes: the total lacks some');
  }
}
