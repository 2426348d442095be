/**
 * Accounts for the memory that clients make the server hold: request bodies not yet consumed,
 * responses not yet read, and the overhead of each open stream.
 */
import { assert } from '../base/assert.ts';

/** The limit for one connection. Once it is reached, nothing more is buffered for it. */
export const HELD_BYTES_MAX = 268_435_456;
/**
 * The default limit for all connections of a server together. Once it is reached, each connection
 * is limited to {@link HELD_BYTES_SHARE}.
 */
export const HELD_BYTES_TOTAL_MAX = 1_073_741_824;
/** What a connection may always hold, so that greedy connections cannot starve the others. */
export const HELD_BYTES_SHARE = 1_048_576;

/** What a connection may hold for streams that allow bursts; below its share, so none is reset. */
export const BURST_BYTES_MAX: number = HELD_BYTES_SHARE / 2;

/** The number of threads that can share a budget. */
const THREADS = 33;
/** Distance between two threads' counters, in cells: one cache line, to avoid false sharing. */
const STRIDE = 8;

/**
 * The bytes held for all connections of a server, across its threads. Each thread writes only its
 * own counter, so no atomics are needed; the sum may be slightly stale.
 */
export class MemoryBudget {
  readonly bytesMax: number;
  readonly memory: SharedArrayBuffer;
  readonly #cells: Float64Array;
  readonly #own: number;

  /** Further threads pass the first thread's `memory`, and their own number, from 1 on. */
  constructor(
    bytesMax: number = HELD_BYTES_TOTAL_MAX,
    memory: SharedArrayBuffer = new SharedArrayBuffer(THREADS * STRIDE * 8),
    thread = 0,
  ) {
    assert(thread < THREADS, 'held bytes: a cell for each thread');
    this.bytesMax = bytesMax;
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

/** The bytes held for one connection, which also count towards the server's total. */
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
   * Whether `bytes` more may be held. Until a limit is reached this is true for any size, so that a
   * response larger than the limits can still be sent to a client that reads it.
   */
  hasRoom(bytes: number): boolean {
    if (this.#bytes >= HELD_BYTES_MAX) return false;
    return this.#bytes + bytes <= HELD_BYTES_SHARE || this.#total.bytes < this.#total.bytesMax;
  }

  /** Bursts are optional, so all of them together stop at a quarter of the total. */
  get hasRoomForBurst(): boolean {
    return this.#bytes < BURST_BYTES_MAX && 4 * this.#total.bytes < this.#total.bytesMax;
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
