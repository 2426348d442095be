/**
 * A binary min-heap ordered by due time. Each entry stores its own heap index, so it can be removed
 * or rescheduled in O(log n) without a search.
 */
import { assert, defined } from '../base/assert.ts';

/** The `heapIndex` of an entry that is in no heap. */
export const NOT_IN_HEAP = -1;

/** While the entry is in a heap, only the heap may change these fields. */
export interface HeapEntry {
  /** The sort key, in milliseconds on the caller's clock. */
  dueMs: number;
  heapIndex: number;
}

export class ExpiryHeap<Entry extends HeapEntry> {
  readonly #entries: Entry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  /** The entry that is due first. Ties are broken arbitrarily. */
  peek(): Entry | undefined {
    return this.#entries[0];
  }

  /** Checking `heapIndex` is not enough: an entry of a discarded heap keeps its old index. */
  has(entry: Entry): boolean {
    return entry.heapIndex !== NOT_IN_HEAP && this.#entries[entry.heapIndex] === entry;
  }

  /** Adds an entry that is not in the heap yet. O(1) if it is due after all others. */
  add(entry: Entry, dueMs: number): void {
    assert(!this.has(entry), 'expiry heap: an entry must not be added twice');
    entry.dueMs = dueMs;
    this.#entries.push(entry);
    this.#siftUp(entry, this.#entries.length - 1);
  }

  /** Changes the due time of an entry, which must be in the heap. */
  reschedule(entry: Entry, dueMs: number): void {
    this.#assertContains(entry);
    const later = dueMs > entry.dueMs;
    entry.dueMs = dueMs;
    if (later) this.#siftDown(entry, entry.heapIndex);
    else this.#siftUp(entry, entry.heapIndex);
  }

  /** Removes an entry, which must be in the heap. */
  remove(entry: Entry): void {
    this.#assertContains(entry);
    const hole = entry.heapIndex;
    entry.heapIndex = NOT_IN_HEAP;
    const last = defined(this.#entries.pop(), 'expiry heap: there must be an entry to remove');
    if (last === entry) return;
    if (last.dueMs > entry.dueMs) this.#siftDown(last, hole);
    else this.#siftUp(last, hole);
  }

  /** Moves `entry` from the vacant index `hole` towards the root. */
  #siftUp(entry: Entry, hole: number): void {
    const entries = this.#entries;
    let at = hole;
    while (at > 0) {
      const parentAt = (at - 1) >> 1;
      const parent = entries[parentAt] as Entry;
      if (parent.dueMs <= entry.dueMs) break;
      entries[at] = parent;
      parent.heapIndex = at;
      at = parentAt;
    }
    entries[at] = entry;
    entry.heapIndex = at;
  }

  /** Moves `entry` from the vacant index `hole` towards the leaves. */
  #siftDown(entry: Entry, hole: number): void {
    const entries = this.#entries;
    let at = hole;
    for (;;) {
      let childAt = 2 * at + 1;
      if (childAt >= entries.length) break;
      const right = entries[childAt + 1];
      if (right !== undefined && right.dueMs < (entries[childAt] as Entry).dueMs) childAt++;
      const child = entries[childAt] as Entry;
      if (child.dueMs >= entry.dueMs) break;
      entries[at] = child;
      child.heapIndex = at;
      at = childAt;
    }
    entries[at] = entry;
    entry.heapIndex = at;
  }

  #assertContains(entry: Entry): void {
    assert(this.has(entry), 'expiry heap: the entry must be in the heap');
  }

  checkInvariants(): void {
    for (let at = 0; at < this.#entries.length; at++) {
      const entry = this.#entries[at] as Entry;
      const parent = this.#entries[(at - 1) >> 1] as Entry;
      assert(entry.heapIndex === at, "expiry heap: heapIndex must be the entry's position");
      assert(
        at === 0 || parent.dueMs <= entry.dueMs,
        'expiry heap: a parent must not be due after its child',
      );
    }
  }
}
