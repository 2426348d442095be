/**
 * Which keys are attached to which lease: a key has at most one lease, a lease any number of keys.
 *
 * Kubernetes attaches millions of events to leases. A string and map entries for each would take
 * more memory than the key index, and growing such a map blocks the thread. So a key is known by its
 * slot in the index, and the keys of a lease form a doubly linked list through their slots.
 */
import { assert } from '../base/assert.ts';
import { compareBytes, copyBytes, keySuccessor } from '../base/bytes.ts';

export const NO_KEY = -1;
const PAGE_SHIFT = 10;
const PAGE_SLOTS = 2 ** PAGE_SHIFT;
const ROW_MASK = PAGE_SLOTS - 1;

/** Lends the key that has this slot in the key index. It is valid until the index changes. */
export type KeyOfSlot = (slot: number) => Uint8Array;

/** A lease's list of attached keys. Only {@link Attachments} may modify it. */
export interface KeyHolder {
  /** The slot of the key that was attached last, or NO_KEY. */
  head: number;
  keyCount: number;
  /** Total number of attachments so far; never decreases. The newest keys are first in the list. */
  attachCount: number;
  /** Bounds of the attached keys, tracked from the second key on. A detach does not narrow them. */
  extremes: { lowest: Uint8Array; highest: Uint8Array } | undefined;
}

/** The key range `[key, rangeEnd)`. */
export interface KeyBounds {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

class Page<Holder> {
  readonly holder = Array.from({ length: PAGE_SLOTS }, (): Holder | undefined => undefined);
  readonly previous = new Int32Array(PAGE_SLOTS);
  readonly next = new Int32Array(PAGE_SLOTS);
}

export class Attachments<Holder extends KeyHolder> {
  readonly #keyOf: KeyOfSlot;
  /** By slot; a page exists once one of its keys has had a lease. */
  readonly #pages: (Page<Holder> | undefined)[] = [];

  constructor(keyOf: KeyOfSlot) {
    this.#keyOf = keyOf;
  }

  /** Attaches `key`, which has `slot`, to `holder`, and detaches it from any other. */
  attach(holder: Holder, slot: number, key: Uint8Array): void {
    while (this.#pages.length <= slot >>> PAGE_SHIFT) this.#pages.push(undefined);
    const page = (this.#pages[slot >>> PAGE_SHIFT] ??= new Page());
    const row = slot & ROW_MASK;
    if (page.holder[row] === holder) return;
    this.detach(slot);
    const { head } = holder;
    page.holder[row] = holder;
    page.previous[row] = NO_KEY;
    page.next[row] = head;
    holder.head = slot;
    holder.keyCount++;
    holder.attachCount++;
    if (head === NO_KEY) return;
    this.#pageOf(head).previous[head & ROW_MASK] = slot;
    const extremes = (holder.extremes ??= {
      lowest: copyBytes(this.#keyOf(head)),
      highest: copyBytes(this.#keyOf(head)),
    });
    if (compareBytes(key, extremes.highest) > 0) extremes.highest = copyBytes(key);
    else if (compareBytes(key, extremes.lowest) < 0) extremes.lowest = copyBytes(key);
  }

  /** Does nothing for a key without a lease. */
  detach(slot: number): void {
    const page = this.#pages[slot >>> PAGE_SHIFT];
    const row = slot & ROW_MASK;
    const holder = page?.holder[row];
    if (page === undefined || holder === undefined) return;
    page.holder[row] = undefined;
    holder.keyCount--;
    const previous = page.previous[row] as number;
    const next = page.next[row] as number;
    if (next !== NO_KEY) this.#pageOf(next).previous[next & ROW_MASK] = previous;
    if (previous === NO_KEY) holder.head = next;
    else this.#pageOf(previous).next[previous & ROW_MASK] = next;
    if (holder.head === NO_KEY) holder.extremes = undefined;
  }

  holderOf(slot: number): Holder | undefined {
    return this.#pages[slot >>> PAGE_SHIFT]?.holder[slot & ROW_MASK];
  }

  detachAll(holder: Holder): void {
    while (holder.head !== NO_KEY) this.detach(holder.head);
  }

  /** Lazily yields copies of the holder's keys, most recently attached first. */
  *unsortedKeys(holder: Holder): Iterable<Uint8Array> {
    for (let slot = holder.head; slot !== NO_KEY; slot = this.#next(slot))
      yield copyBytes(this.#keyOf(slot));
  }

  /** The slots of the holder's keys, in the order of {@link unsortedKeys}. */
  slots({ head, keyCount }: Holder): Int32Array {
    const slots = new Int32Array(keyCount);
    for (let at = 0, slot = head; slot !== NO_KEY; slot = this.#next(slot)) slots[at++] = slot;
    return slots;
  }

  /** Lazily lends the keys in `slots`. */
  *keysIn(slots: Int32Array): Iterable<Uint8Array> {
    for (let at = 0; at < slots.length; at++) yield this.#keyOf(slots[at] as number);
  }

  /** A range that contains all keys of the holder; undefined unless it has several. */
  keyBounds({ head, extremes }: Holder): KeyBounds | undefined {
    if (extremes === undefined || this.#next(head) === NO_KEY) return undefined;
    return { key: extremes.lowest, rangeEnd: keySuccessor(extremes.highest) };
  }

  /** Checks that the key-to-lease and lease-to-key mappings agree. `holders` must be all leases. */
  checkInvariants(holders: Iterable<Holder>): void {
    let held = 0;
    for (const holder of holders) {
      const before = held;
      for (let slot = holder.head, previous = NO_KEY; slot !== NO_KEY; slot = this.#next(slot)) {
        const page = this.#pageOf(slot);
        assert(
          page.holder[slot & ROW_MASK] === holder,
          'lease: an attached key must point to its lease',
        );
        assert(
          page.previous[slot & ROW_MASK] === previous,
          "lease: a key's next and previous links must agree",
        );
        previous = slot;
        held++;
      }
      assert(held - before === holder.keyCount, 'lease: keyCount must match the attached keys');
    }
    for (const page of this.#pages) {
      for (const holder of page?.holder ?? []) if (holder !== undefined) held--;
    }
    assert(held === 0, 'lease: each attached key must belong to an existing lease');
  }

  #pageOf(slot: number): Page<Holder> {
    return this.#pages[slot >>> PAGE_SHIFT] as Page<Holder>;
  }

  #next(slot: number): number {
    return this.#pageOf(slot).next[slot & ROW_MASK] as number;
  }
}
