import { EventBatch } from './event-batch.ts';
import type { WatchEvent } from './watch-event.ts';
import type { Audience, WatcherIndex } from './watcher-index.ts';

/** Sorts events out to the audiences of an index, whatever the number of their watchers. */
export class EventBatches {
  readonly #index: WatcherIndex;
  readonly #batches = new Map<Audience, EventBatch>();
  /** Distinct revisions in the batch that has most of them. */
  revisionsMost = 0;

  constructor(index: WatcherIndex) {
    this.#index = index;
  }

  /** Adds an event on `key`, in order; returns how many watchers the key has. */
  add(key: string, event: WatchEvent): number {
    let watchers = 0;
    this.#index.visit(key, (audience) => {
      watchers += audience.watchers.size;
      let batch = this.#batches.get(audience);
      if (batch === undefined) this.#batches.set(audience, (batch = new EventBatch()));
      batch.add(event);
      this.revisionsMost = Math.max(this.revisionsMost, batch.revisions);
    });
    return watchers;
  }

  /** The events on keys of the audience, in the order they were added; undefined for none. */
  of(audience: Audience): EventBatch | undefined {
    return this.#batches.get(audience);
  }

  /** The audiences that have events, each with its events. */
  get byAudience(): ReadonlyMap<Audience, EventBatch> {
    return this.#batches;
  }
}
