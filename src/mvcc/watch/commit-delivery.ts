import { CoalescedEvents } from './coalesced-events.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import type { WatcherSet } from './watcher-index.ts';

/** Hands the events of commits to the synced watchers: at once, or as an {@link CoalescedEvents}. */
export class CommitDelivery {
  readonly #groups: WatcherGroups;
  #isCoalescing = false;
  #run: CoalescedEvents | undefined;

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

  /** Takes the events of one commit. */
  add(batches: ReadonlyMap<WatcherSet, EventBatch>): void {
    if (this.#isCoalescing && batches.size === 1) {
      for (const [watcherSet, batch] of batches) {
        if (watcherSet.takesRuns) return this.#hold(watcherSet, batch);
      }
    }
    this.release();
    this.#groups.round(() => {
      for (const [{ watchers }, batch] of batches) {
        for (const watcher of watchers) this.#deliver(watcher, batch);
      }
    });
  }

  /** Takes the events of a commit that was suspended. Some of the watchers may have left since. */
  addEncoded(encoded: ReadonlyMap<Watcher, EncodedEvents>): void {
    this.release();
    this.#groups.round(() => {
      for (const [watcher, events] of encoded) {
        if (watcher.state === 'synced' && events.count > 0) this.#deliverDue(watcher, events);
      }
    });
  }

  /** Delivers the run, if there is one. To be called before a stream tells its client anything else. */
  release(): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    this.#groups.round(() => {
      for (const watcher of run.watcherSet.watchers) {
        if (!watcher.outlet.isFull && run.suits(watcher)) watcher.outlet.deliverRun(watcher, run);
        else run.batches.every((batch) => this.#deliver(watcher, batch));
      }
    });
  }

  #hold(watcherSet: WatcherSet, batch: EventBatch): void {
    if (this.#run?.watcherSet === watcherSet && this.#run.add(batch)) return;
    this.release();
    this.#run = new CoalescedEvents(watcherSet);
    this.#run.add(batch);
  }

  /** Returns whether the watcher is still synced. */
  #deliver(watcher: Watcher, batch: EventBatch): boolean {
    const due = batch.dueTo(watcher);
    return due === undefined || this.#deliverDue(watcher, due);
  }

  #deliverDue(watcher: Watcher, due: EventBatch | EncodedEvents): boolean {
    const { isFull } = watcher.outlet;
    if (isFull) this.#groups.fallBehind(watcher, due.firstRevision);
    else watcher.outlet.deliver(watcher, due.firstRevision, due);
    return !isFull;
  }
}
