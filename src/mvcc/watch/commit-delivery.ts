import { CoalescedEvents } from './coalesced-events.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import type { WatcherSet } from './watcher-index.ts';

/** Delivers committed events to synced watchers, immediately or as {@link CoalescedEvents}. */
export class CommitDelivery {
  readonly #groups: WatcherGroups;
  #isCoalescing = false;
  #held: { readonly watcherSet: WatcherSet; readonly coalesced: CoalescedEvents } | undefined;

  constructor(groups: WatcherGroups) {
    this.#groups = groups;
  }

  coalesce(commit: () => void): void {
    this.#isCoalescing = true;
    try {
      commit();
    } finally {
      this.#isCoalescing = false;
    }
    this.release();
  }

  /** Delivers or coalesces the events of one commit. */
  add(batches: ReadonlyMap<WatcherSet, EventBatch>): void {
    if (this.#isCoalescing && batches.size === 1) {
      for (const [watcherSet, batch] of batches) {
        if (watcherSet.canCoalesce) return this.#hold(watcherSet, batch);
      }
    }
    this.release();
    this.#groups.observeDelivery(() => {
      for (const [{ watchers }, batch] of batches) {
        for (const watcher of watchers) this.#deliver(watcher, batch);
      }
    });
  }

  /** Delivers the events of a write that was suspended. Some watchers may no longer be synced. */
  addEncoded(encoded: ReadonlyMap<Watcher, EncodedEvents>): void {
    this.release();
    this.#groups.observeDelivery(() => {
      for (const [watcher, events] of encoded) {
        if (watcher.state === 'synced' && events.count > 0) this.#deliverWanted(watcher, events);
      }
    });
  }

  /** Delivers the coalesced events, if any. Call it before a stream sends any other response. */
  release(): void {
    if (this.#held === undefined) return;
    const { watcherSet, coalesced } = this.#held;
    this.#held = undefined;
    this.#groups.observeDelivery(() => {
      for (const watcher of watcherSet.watchers) {
        if (!watcher.stream.checkFull() && coalesced.appliesTo(watcher))
          watcher.stream.deliverCoalesced(watcher, coalesced);
        else coalesced.batches.every((batch) => this.#deliver(watcher, batch));
      }
    });
  }

  #hold(watcherSet: WatcherSet, batch: EventBatch): void {
    if (this.#held?.watcherSet === watcherSet && this.#held.coalesced.add(batch)) return;
    this.release();
    this.#held = { watcherSet, coalesced: new CoalescedEvents() };
    this.#held.coalesced.add(batch);
  }

  /** Returns whether the watcher is still synced. */
  #deliver(watcher: Watcher, batch: EventBatch): boolean {
    const wanted = batch.filterFor(watcher);
    return wanted === undefined || this.#deliverWanted(watcher, wanted);
  }

  #deliverWanted(watcher: Watcher, wanted: EventBatch | EncodedEvents): boolean {
    const isFull = watcher.stream.checkFull();
    if (isFull) this.#groups.markUnsynced(watcher, wanted.firstRevision);
    else watcher.stream.deliver(watcher, wanted.firstRevision, wanted);
    return !isFull;
  }
}
