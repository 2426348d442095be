import { assert } from '../../base/assert.ts';
import type { Interest } from '../ports.ts';
import { IntervalTree } from './interval-tree.ts';
import type { Watcher } from './watcher.ts';

/** The watchers of one key, or of one key interval. */
export class WatcherSet {
  readonly watchers: Set<Watcher> = new Set();
  /** Number of watchers that requested `prev_kv`. */
  prevKvWanted = 0;
  /** Number of watchers whose sink does not support coalescing. */
  #uncoalescible = 0;

  /** Whether to coalesce the events of several commits. For a single watcher that saves nothing. */
  get canCoalesce(): boolean {
    return this.#uncoalescible === 0 && this.watchers.size > 1;
  }

  add(watcher: Watcher): void {
    this.watchers.add(watcher);
    if (watcher.options.withPrevKv) this.prevKvWanted++;
    if (!watcher.stream.canCoalesce) this.#uncoalescible++;
  }

  remove(watcher: Watcher): void {
    assert(
      this.watchers.delete(watcher),
      'watcher index: the watcher to remove must be in its set',
    );
    if (watcher.options.withPrevKv) this.prevKvWanted--;
    if (!watcher.stream.canCoalesce) this.#uncoalescible--;
  }
}

/**
 * Indexes watchers by key: single keys in a map, and ranges in an interval tree, so that a change
 * visits only the matching watchers. Keys are latin1 strings.
 */
export class WatcherIndex {
  readonly #singles = new Map<string, WatcherSet>();
  readonly #ranges = new IntervalTree<WatcherSet>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(watcher: Watcher): void {
    const { key, range } = watcher.options;
    let watcherSet: WatcherSet | undefined;
    if (range === 'single') {
      watcherSet = this.#singles.get(key);
      if (watcherSet === undefined) this.#singles.set(key, (watcherSet = new WatcherSet()));
    } else {
      const end = range === 'open' ? undefined : range.end;
      watcherSet = this.#ranges.get(key, end);
      if (watcherSet === undefined) this.#ranges.add(key, end, (watcherSet = new WatcherSet()));
    }
    watcherSet.add(watcher);
    this.#size++;
  }

  remove(watcher: Watcher): void {
    const { key, range } = watcher.options;
    const end = range === 'open' || range === 'single' ? undefined : range.end;
    const watcherSet = range === 'single' ? this.#singles.get(key) : this.#ranges.get(key, end);
    assert(watcherSet !== undefined, 'watcher index: the watcher to remove must have a set');
    watcherSet.remove(watcher);
    this.#size--;
    if (watcherSet.watchers.size > 0) return;
    if (range === 'single') this.#singles.delete(key);
    else this.#ranges.remove(key, end);
  }

  /** What the watchers of `key` need for a change. Visits only their sets, not each watcher. */
  interest(key: string): Interest {
    let found = false;
    let prevKvWanted = 0;
    this.visit(key, (watcherSet) => {
      found = true;
      prevKvWanted += watcherSet.prevKvWanted;
    });
    if (prevKvWanted > 0) return 'event-with-prev';
    return found ? 'event' : 'none';
  }

  /** Visits the watcher sets that match `key`. `visit` must not change the index. */
  visit(key: string, visit: (watcherSet: WatcherSet) => void): void {
    // Hashing a new string is costly, even for an empty map.
    const single = this.#singles.size === 0 ? undefined : this.#singles.get(key);
    if (single !== undefined) visit(single);
    this.#ranges.stab(key, visit);
  }

  checkInvariants(): void {
    this.#ranges.checkInvariants();
    let size = 0;
    const check = (watcherSet: WatcherSet): void => {
      const wanted = [...watcherSet.watchers].filter(
        (watcher) => watcher.options.withPrevKv,
      ).length;
      assert(watcherSet.watchers.size > 0, 'watcher index: a set must not be empty');
      assert(
        watcherSet.prevKvWanted === wanted,
        'watcher index: prevKvWanted must match the watchers',
      );
      size += watcherSet.watchers.size;
    };
    for (const watcherSet of this.#singles.values()) check(watcherSet);
    this.#ranges.forEach(check);
    assert(size === this.#size, 'watcher index: the size must match the sets');
  }
}
