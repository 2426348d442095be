/** Limits the memory that range requests hold while they wait for the disk. */
import { assert } from '../../base/assert.ts';

/** Maximum number of ranges in progress. Further ones are rejected with MVCC_TOO_MANY_READS. */
export const RANGES_MAX = 10_000;

/** One unfinished range. */
export interface RangeTicket {
  bytes: number;
}

interface Reservation {
  readonly bytes: number;
  readonly resume: () => void;
}

/**
 * At the limit, all ranges but the oldest pause between slices. The oldest continues, which
 * guarantees progress and lets a range that exceeds the budget complete.
 */
export class RangeBudget {
  bytesMax: number;
  /** The unfinished ranges, oldest first. */
  readonly #tickets = new Set<RangeTicket>();
  #bytes = 0;
  /** Blocked reservations, in FIFO order. */
  readonly #waiting = new Map<RangeTicket, Reservation>();

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get hasRoom(): boolean {
    return this.#bytes < this.bytesMax;
  }

  /** Registers a range; undefined when there are too many. */
  enter(): RangeTicket | undefined {
    if (this.#tickets.size >= RANGES_MAX) return undefined;
    const ticket = { bytes: 0 };
    this.#tickets.add(ticket);
    return ticket;
  }

  /** Sets the bytes that the range holds or is about to fetch. */
  hold(ticket: RangeTicket, bytes: number): void {
    this.#set(ticket, bytes);
    // Resume only the waiters that fit: waking all for each slice would take quadratic time.
    for (const waiting of this.#waiting.keys()) {
      if (!this.hasRoom) return;
      this.#grant(waiting);
    }
  }

  /** Waits until the range may continue, and then holds `bytes` for it. */
  async reserve(ticket: RangeTicket, bytes: number): Promise<void> {
    if (this.hasRoom || this.#oldest === ticket) this.hold(ticket, bytes);
    else await new Promise<void>((resume) => this.#waiting.set(ticket, { bytes, resume }));
  }

  /** Makes a range that holds nothing the youngest, so that no other waits while it waits for its client. */
  stepBack(ticket: RangeTicket): void {
    this.leave(ticket);
    this.#tickets.add(ticket);
  }

  leave(ticket: RangeTicket): void {
    this.hold(ticket, 0);
    this.#tickets.delete(ticket);
    const oldest = this.#oldest;
    if (oldest !== undefined) this.#grant(oldest);
  }

  #set(ticket: RangeTicket, bytes: number): void {
    assert(this.#tickets.has(ticket), "the range's ticket must not have been released");
    this.#bytes += bytes - ticket.bytes;
    ticket.bytes = bytes;
  }

  /**
   * Resumes the range if it is waiting. Its bytes are charged first, so no other range takes them.
   */
  #grant(ticket: RangeTicket): void {
    const reservation = this.#waiting.get(ticket);
    if (reservation === undefined) return;
    this.#waiting.delete(ticket);
    this.#set(ticket, reservation.bytes);
    reservation.resume();
  }

  get #oldest(): RangeTicket | undefined {
    return this.#tickets.values().next().value;
  }

  checkInvariants(): void {
    let bytes = 0;
    for (const ticket of this.#tickets) bytes += ticket.bytes;
    assert(bytes === this.#bytes, 'the reserved bytes must match the unfinished ranges');
    const oldest = this.#oldest;
    assert(
      oldest === undefined || !this.#waiting.has(oldest),
      'the oldest range must not wait for memory',
    );
  }
}
