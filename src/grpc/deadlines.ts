/**
 * A hashed timing wheel that runs the deadlines of all calls on one timer. Each slot is an
 * intrusive linked list of the items that are due in its interval, in this rotation or a later one.
 * Adding and removing take constant time, and allocate nothing.
 */
import { assert } from '../base/assert.ts';
import type { Clock } from '../base/ports/clock.ts';
import type { Scheduler, Timer } from '../base/ports/scheduler.ts';

/** The width of a slot. Deadlines fire up to this late, and never early. */
const SLOT_MS = 8;
const SLOTS = 1024;
/** The index of the extra list for expired items that are about to fire. */
const DUE = SLOTS;

/** An item with a deadline. Only {@link Deadlines} writes these fields. */
export interface Expiring {
  /** Milliseconds on the monotonic clock. */
  deadlineMs: number;
  /** The index of the list that holds the item, or -1. */
  deadlineSlot: number;
  deadlineNext: Expiring | undefined;
  deadlinePrevious: Expiring | undefined;
  onDeadline(): void;
}

export class Deadlines {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #scheduler: Pick<Scheduler, 'after'>;
  /** The first item of each list. */
  readonly #lists: (Expiring | undefined)[] = Array.from({ length: SLOTS + 1 }, () => undefined);
  #count = 0;
  /** The first tick that has not been processed. A tick is monotonic time divided by `SLOT_MS`. */
  #nextTick = 0;
  #timer: Timer | undefined;
  #isClosed = false;
  /** The tick that the timer waits for. */
  #timerTick = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, scheduler: Pick<Scheduler, 'after'>) {
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** The number of pending deadlines. */
  get count(): number {
    return this.#count;
  }

  /** Calls `item.onDeadline()` after `timeoutMs`, unless the item is removed first. */
  add(item: Expiring, timeoutMs: number): void {
    assert(item.deadlineSlot === -1, 'deadlines: an item must not be added twice');
    const nowMs = this.#clock.monotonicMs();
    if (this.#count === 0) this.#nextTick = tickOf(nowMs);
    item.deadlineMs = nowMs + timeoutMs;
    const tick = tickOf(item.deadlineMs);
    this.#link(item, tick % SLOTS);
    this.#count++;
    this.#wakeFor(Math.min(tick, tickOf(nowMs) + SLOTS - 1), nowMs);
  }

  /** Cancels the item's deadline, if it is pending. */
  remove(item: Expiring): void {
    if (item.deadlineSlot === -1) return;
    this.#unlink(item);
    this.#count--;
  }

  /** Stops the timer. No deadline fires afterwards. */
  close(): void {
    this.#timer?.cancel();
    this.#isClosed = true;
  }

  checkInvariants(): void {
    let count = 0;
    for (const [slot, first] of this.#lists.entries()) {
      for (let item = first; item !== undefined; item = item.deadlineNext) {
        assert(item.deadlineSlot === slot, "deadlines: deadlineSlot must name the item's list");
        assert(
          item.deadlineNext?.deadlinePrevious === undefined ||
            item.deadlineNext.deadlinePrevious === item,
          'deadlines: the next and previous links must agree',
        );
        assert(
          tickOf(item.deadlineMs) % SLOTS === slot,
          "deadlines: an item's slot must match its deadline",
        );
        count++;
      }
    }
    assert(count === this.#count, 'deadlines: the count must match the lists');
    assert(
      count === 0 || this.#timer !== undefined || this.#isClosed,
      'deadlines: a timer must be set while items wait',
    );
  }

  /** Ensures that the timer fires no later than the end of `tick`. */
  #wakeFor(tick: number, nowMs: number): void {
    if (this.#isClosed) return;
    if (this.#timer !== undefined) {
      if (this.#timerTick <= tick) return;
      this.#timer.cancel();
    }
    this.#timerTick = tick;
    this.#timer = this.#scheduler.after((tick + 1) * SLOT_MS - nowMs, () => this.#fire());
  }

  #fire(): void {
    this.#timer = undefined;
    const nowMs = this.#clock.monotonicMs();
    this.#collect(nowMs);
    for (let item = this.#lists[DUE]; item !== undefined; item = this.#lists[DUE]) {
      this.remove(item);
      item.onDeadline();
    }
    if (this.#count > 0) this.#wakeFor(this.#nextOccupied(), nowMs);
  }

  /** Moves expired items to the DUE list first, since their callbacks may remove other items. */
  #collect(nowMs: number): void {
    const nowTick = tickOf(nowMs);
    const last = Math.min(nowTick - 1, this.#nextTick + SLOTS - 1);
    for (let tick = this.#nextTick; tick <= last; tick++) {
      let item = this.#lists[tick % SLOTS];
      while (item !== undefined) {
        const next = item.deadlineNext;
        if (tickOf(item.deadlineMs) < nowTick) {
          this.#unlink(item);
          this.#link(item, DUE);
        }
        item = next;
      }
    }
    this.#nextTick = nowTick;
  }

  /** The next tick whose slot is not empty, even if its items are due in a later rotation. */
  #nextOccupied(): number {
    let tick = this.#nextTick;
    while (this.#lists[tick % SLOTS] === undefined) tick++;
    return tick;
  }

  #link(item: Expiring, slot: number): void {
    const first = this.#lists[slot];
    item.deadlineSlot = slot;
    item.deadlineNext = first;
    item.deadlinePrevious = undefined;
    if (first !== undefined) first.deadlinePrevious = item;
    this.#lists[slot] = item;
  }

  #unlink(item: Expiring): void {
    const { deadlineNext: next, deadlinePrevious: previous } = item;
    if (previous === undefined) this.#lists[item.deadlineSlot] = next;
    else previous.deadlineNext = next;
    if (next !== undefined) next.deadlinePrevious = previous;
    item.deadlineSlot = -1;
    item.deadlineNext = undefined;
    item.deadlinePrevious = undefined;
  }
}

function tickOf(ms: number): number {
  return Math.floor(ms / SLOT_MS);
}
