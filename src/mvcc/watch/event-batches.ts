import type { Spool } from '../../base/spool.ts';
import type { Steps } from '../../base/steps.ts';
import { EncodedEvents } from './encoded-events.ts';
import { EventBatch } from './event-batch.ts';
import type { WatchEvent } from './watch-event.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherIndex, WatcherSet } from './watcher-index.ts';

/** Events of a long revision whose `prev_kv` is read, or that are encoded, in one step. */
export const STEP_EVENTS_MAX = 1024;

/** Watchers of the same keys that get the same bytes; `watcher` is any of them. */
interface Form {
  readonly watcher: Watcher;
  readonly events: EncodedEvents;
}

/** Sorts events out to the watcher sets of an index, whatever the number of their watchers. */
export class EventBatches {
  readonly #index: WatcherIndex;
  readonly #batches = new Map<WatcherSet, EventBatch>();
  /** Distinct revisions in the batch that has most of them. */
  revisionsMost = 0;
  #forms: Map<WatcherSet, Form[]> | undefined;
  #encoded: Map<Watcher, EncodedEvents> | undefined;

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

  /**
   * Moves the events added so far to {@link encoded}. A watcher that joins a
   * set after its first events were encoded gets none.
   */
  *encode(spool: Spool | undefined): Steps {
    let encodedEvents = 0;
    for (const [watcherSet, batch] of this.#batches) {
      for (const { watcher, events } of this.#formsOf(watcherSet, batch)) {
        const due = batch.dueTo(watcher);
        if (due === undefined) continue;
        events.add(due.events, watcher.outlet.readsEvents ? undefined : spool);
        encodedEvents += due.count;
        if (encodedEvents < STEP_EVENTS_MAX) continue;
        encodedEvents = 0;
        yield;
      }
    }
    this.#batches.clear();
  }

  /** The results of {@link encode}; undefined before it had any events. */
  get encoded(): ReadonlyMap<Watcher, EncodedEvents> | undefined {
    return this.#encoded;
  }

  /** The sets that have events which are not encoded, each with those events. */
  get byWatcherSet(): ReadonlyMap<WatcherSet, EventBatch> {
    return this.#batches;
  }

  #formsOf(watcherSet: WatcherSet, { firstRevision }: EventBatch): readonly Form[] {
    this.#forms ??= new Map();
    this.#encoded ??= new Map();
    const known = this.#forms.get(watcherSet);
    if (known !== undefined) return known;
    const forms = new Map<string, Form>();
    for (const watcher of watcherSet.watchers) {
      const { dropsPuts, dropsDeletes, withPrevKv } = watcher.options;
      const flags = [dropsPuts, dropsDeletes, withPrevKv, watcher.outlet.readsEvents];
      const key = [Math.max(watcher.next, firstRevision), ...flags].join();
      let form = forms.get(key);
      if (form === undefined)
        forms.set(key, (form = { watcher, events: new EncodedEvents(withPrevKv) }));
      this.#encoded.set(watcher, form.events);
    }
    this.#forms.set(watcherSet, [...forms.values()]);
    return [...forms.values()];
  }
}
