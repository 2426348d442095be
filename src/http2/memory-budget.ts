/**
 * Accounts for the memory that clients make the server hold, in two parts.
 *
 * _Paced_ bytes are subject to backpressure: stream messages and long responses. They are always
 * queued, and their producers wait for the stream to drain or for free budget. Under memory
 * pressure, stalled streams are reset.
 *
 * _Unpaced_ bytes have no producer that could wait: request bodies, short unary responses, and the
 * overhead of each open stream. Beyond their limits, new data is rejected.
 */
import { assert } from '../base/assert.ts';

/** The largest request message for which a connection has room. */
export const REQUEST_BYTES_MAX = 268_435_456;
/**
 * The default limit for all connections of a server together. If the unpaced bytes alone reach it,
 * each connection is limited to {@link HELD_BYTES_SHARE} of them.
 */
export const HELD_BYTES_TOTAL_MAX = 1_073_741_824;
/** The bytes guaranteed to each connection, so that greedy ones cannot starve the others. */
export const HELD_BYTES_SHARE = 1_048_576;
/** The limit for the unpaced bytes of one connection: the largest request, and some small ones. */
export const HELD_BYTES_MAX: number = REQUEST_BYTES_MAX + HELD_BYTES_SHARE;
/** Memory pressure starts at this fraction of the limit, to free memory before producers block. */
const PRESSURE_FRACTION = 3 / 4;

/** Per-connection limit for `allowBursts`. Below `HELD_BYTES_SHARE`, so bursts cause no resets. */
export const BURST_BYTES_MAX: number = HELD_BYTES_SHARE / 2;

/** The number of threads that can share a budget. */
const THREADS = 33;
/** Distance between two threads' counters, in cells: one cache line, to avoid false sharing. */
const STRIDE = 8;
/** Offsets of a thread's two counters. */
const UNPACED = 0;
const PACED = 1;
/** Index of the cell that stores the limit, after the counters of all threads. */
const LIMIT = THREADS * STRIDE;

/**
 * The bytes held for all connections of a server, across its threads. Each thread writes only its
 * own counters, so no atomics are needed; the sums may be slightly stale.
 */
export class MemoryBudget {
  readonly memory: SharedArrayBuffer;
  readonly #cells: Float64Array;
  readonly #threadOffset: number;

  /** Worker threads pass the main thread's `memory` and their own index, starting at 1. */
  constructor(
    bytesMax: number = HELD_BYTES_TOTAL_MAX,
    memory: SharedArrayBuffer = new SharedArrayBuffer((LIMIT + 1) * 8),
    thread = 0,
  ) {
    assert(thread < THREADS, 'memory budget: the thread number must be below THREADS');
    this.memory = memory;
    this.#cells = new Float64Array(memory);
    this.#threadOffset = thread * STRIDE;
    this.bytesMax ||= bytesMax;
  }

  /** All threads have the same limit, which the main thread may change. */
  get bytesMax(): number {
    return this.#cells[LIMIT] as number;
  }

  set bytesMax(bytes: number) {
    this.#cells[LIMIT] = bytes;
  }

  get bytes(): number {
    return this.#sum(UNPACED) + this.#sum(PACED);
  }

  get unpacedBytes(): number {
    return this.#sum(UNPACED);
  }

  /** Negative `bytes` are released. */
  add(bytes: number, isPaced = false): void {
    const at = this.#threadOffset + (isPaced ? PACED : UNPACED);
    this.#cells[at] = (this.#cells[at] as number) + bytes;
  }

  /** Releases all that a thread had added. It must have exited. */
  releaseThread(thread: number): void {
    this.#cells.fill(0, thread * STRIDE, (thread + 1) * STRIDE);
  }

  #sum(cell: number): number {
    let bytes = 0;
    for (let at = cell; at < THREADS * STRIDE; at += STRIDE) bytes += this.#cells[at] as number;
    return bytes;
  }
}

/** The bytes held for one connection, which also count towards the server's total. */
export class ConnectionBudget {
  readonly #total: MemoryBudget;
  #bytes = 0;
  #unpacedBytes = 0;

  constructor(total: MemoryBudget) {
    this.#total = total;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether there is memory pressure, under which stalled streams are reset. */
  get isShort(): boolean {
    return this.#total.bytes >= PRESSURE_FRACTION * this.#total.bytesMax;
  }

  /** The largest request message that leaves room for its headers, its response and small calls. */
  get messageBytesMax(): number {
    return Math.min(HELD_BYTES_MAX, this.#total.bytesMax) - HELD_BYTES_SHARE;
  }

  /** Whether `bytes` more unpaced bytes may be held. */
  hasRoom(bytes: number): boolean {
    if (this.#unpacedBytes + bytes <= HELD_BYTES_SHARE) return true;
    return this.#unpacedBytes < HELD_BYTES_MAX && this.#total.unpacedBytes < this.#total.bytesMax;
  }

  /** Bursts are optional, so all of them together stop at a quarter of the total. */
  get hasRoomForBurst(): boolean {
    return this.#bytes < BURST_BYTES_MAX && 4 * this.#total.bytes < this.#total.bytesMax;
  }

  add(bytes: number, isPaced = false): void {
    this.#bytes += bytes;
    if (!isPaced) this.#unpacedBytes += bytes;
    this.#total.add(bytes, isPaced);
  }

  release(bytes: number, isPaced = false): void {
    this.add(-bytes, isPaced);
  }

  checkInvariants(): void {
    const isReleasedTwice = this.#unpacedBytes < 0 || this.#bytes < this.#unpacedBytes;
    assert(!isReleasedTwice, 'memory budget: bytes must not be released twice');
    assert(
      this.#total.bytes >= this.#bytes,
      'memory budget: a connection must not hold more than the total',
    );
  }
}
