import { assert } from '../../base/assert.ts';
import type { Interest } from '../ports.ts';
import { IntervalTree } from './interval-tree.ts';
import type { Watcher } from './watcher.ts';

/** Watchers of one key, or of one interval of keys: what happens there concerns them all. */
export class Audience {
  readonly watchers: Set<Watcher> = new Set();
  /** Number of watchers that want former values. */
  prevKvWanted = 0;
  /** Number of watchers that need each event while it is committed. */
  #prompt = 0;

  /** Whether to collect the events of several commits; for one watcher that saves nothing. */
  get takesRuns(): boolean {
    return this.#prompt === 0 && this.watchers.size > 1;
  }

  add(watcher: Watcher): void {
    this.watchers.add(watcher);
    if (watcher.options.withPrevKv) this.prevKvWanted++;
    if (!watcher.outlet.takesRuns) this.#prompt++;
  }

  remove(watcher: Watcher): void {
    assert(this.watchers.delete(watcher), 'watcher index: removed watcher is not there');
    if (watcher.options.withPrevKv) this.prevKvWanted--;
    if (!watcher.outlet.takesRuns) this.#prompt--;
  }
}

/**
 * Watchers by the keys they watch: single keys in a map, ranges in an interval tree, so that a
 * change finds those it concerns without looking at the others. Keys are latin1 strings.
 */
export class WatcherIndex {
  readonly #singles = new Map<string, Audience>();
  readonly #ranges = new IntervalTree<Audience>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns the audience that the watcher now belongs to. */
  add(watcher: Watcher): Audience {
    const { key, range } = watcher.options;
    let audience: Audience | undefined;
    if (range === 'single') {
      audience = this.#singles.get(key);
      if (audience === undefined) this.#singles.set(key, (audience = new Audience()));
    } else {
      const end = range === 'open' ? undefined : range.end;
      audience = this.#ranges.get(key, end);
      if (audience === undefined) this.#ranges.add(key, end, (audience = new Audience()));
    }
    audience.add(watcher);
    this.#size++;
    return audience;
  }

  remove(watcher: Watcher): void {
    const { key, range } = watcher.options;
    const end = range === 'open' || range === 'single' ? undefined : range.end;
    const audience = range === 'single' ? this.#singles.get(key) : this.#ranges.get(key, end);
    assert(audience !== undefined, 'watcher index: removed watcher has no audience');
    audience.remove(watcher);
    this.#size--;
    if (audience.watchers.size > 0) return;
    if (range === 'single') this.#singles.delete(key);
    else this.#ranges.remove(key, end);
  }

  /** How much the watchers of `key` want to know of a change, without looking at each of them. */
  interest(key: string): Interest {
    let found = false;
    let prevKvWanted = 0;
    this.visit(key, (audience) => {
      found = true;
      prevKvWanted += audience.prevKvWanted;
    });
    if (prevKvWanted > 0) return 'event-with-prev';
    return found ? 'event' : 'none';
  }

  /** Visits the audiences of `key`; `visit` must not change the index. */
  visit(key: string, visit: (audience: Audience) => void): void {
    const single = this.#singles.get(key);
    if (single !== undefined) visit(single);
    this.#ranges.stab(key, visit);
  }

  checkInvariants(): void {
    this.#ranges.checkInvariants();
    let size = 0;
    const check = (audience: Audience): void => {
      const wanted = [...audience.watchers].filter((watcher) => watcher.options.withPrevKv).length;
      assert(audience.watchers.size > 0, 'watcher index: empty audience');
      assert(audience.prevKvWanted === wanted, 'watcher index: prev_kv count is off');
      size += audience.watchers.size;
    };
    for (const audience of this.#singles.values()) check(audience);
    this.#ranges.forEach(check);
    assert(size === this.#size, 'watcher index: size is off');
  }
}
