import { EventBatch } from './event-batch.ts';
import type { WatchEvent } from './watch-event.ts';
import type { WatcherIndex, WatcherSet } from './watcher-index.ts';

/** Sorts events out to the audiences of an index, whatever the number of their watchers. */
export class EventBatches {
  readonly #index: WatcherIndex;
  readonly #batches = new Map<WatcherSet, EventBatch>();
  /** Distinct revisions in the batch that has most of them. */
  revisionsMost = 0;

  constructor(index: WatcherIndex) {
    this.#index = index;
  }

  /** Adds an event on `key`, in order; returns how many watchers the key has. */
  add(key: string, event: WatchEvent): number {
    let watchers = 0;
    this.#index.visit(key, (watcherSet) => {
      watchers += watcherSet.watchers.size;
      let batch = this.#batches.get(watcherSet);
      if (batch === undefined) this.#batches.set(watcherSet, (batch = new EventBatch()));
      batch.add(event);
      this.revisionsMost = Math.max(this.revisionsMost, batch.revisions);
    });
    return watchers;
  }

  /** Encodes the events so far in the forms that their watchers want; see `EventBatch.encodeAhead`. */
  encodeAhead(): void {
    for (const [{ prevKvWanted, watchers }, batch] of this.#batches) {
      if (prevKvWanted > 0) batch.encodeAhead(true);
      if (prevKvWanted < watchers.size) batch.encodeAhead(false);
    }
  }

  /** The events on keys of the audience, in the order they were added; undefined for none. */
  of(watcherSet: WatcherSet): EventBatch | undefined {
    return this.#batches.get(watcherSet);
  }

  /** The audiences that have events, each with its events. */
  get byWatcherSet(): ReadonlyMap<WatcherSet, EventBatch> {
    return this.#batches;
  }
}
