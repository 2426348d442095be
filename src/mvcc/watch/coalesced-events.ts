import type { EventBatch } from './event-batch.ts';
import type { ResponseEncoder, ResponseRun } from './response-encoder.ts';
import type { Watcher, WatchId } from './watcher.ts';
import type { WatcherSet } from './watcher-index.ts';

/** Bytes of a run's responses, roughly, beyond which a commit begins the next run. */
export const RUN_BYTES_MAX = 61_440;
/** Bytes of a response beside its keys and values, roughly. */
const ENVELOPE_BYTES = 64;

/**
 * Commits in a row that concern one audience. Each makes a response of its own, but a watcher is
 * handed all of them at once.
 */
export class CoalescedEvents {
  readonly watcherSet: WatcherSet;
  /** One for each commit. */
  readonly batches: EventBatch[] = [];
  events = 0;
  #bytes = 0;
  /** Without and with former values, then by id. */
  readonly #responses: Map<WatchId, ResponseRun>[] = [];

  constructor(watcherSet: WatcherSet) {
    this.watcherSet = watcherSet;
  }

  /** Adds the events of a commit; false if they have to begin another run. */
  add(batch: EventBatch): boolean {
    let bytes = this.#bytes + ENVELOPE_BYTES;
    for (const event of batch.events) bytes += event.bytes;
    if (bytes > RUN_BYTES_MAX && this.batches.length > 0) return false;
    this.#bytes = bytes;
    this.events += batch.events.length;
    this.batches.push(batch);
    return true;
  }

  /** Whether there are several commits, and each of them is due to the watcher as one whole response. */
  suits(watcher: Watcher): boolean {
    const { batches } = this;
    if (batches.length < 2 || (watcher.options.isFragmented && this.events > batches.length))
      return false;
    return watcher.wantsAllFrom((batches[0] as EventBatch).firstRevision);
  }

  /** The responses for a watcher that it suits: one object for all who get the same. */
  responses(watcher: Watcher, encoder: ResponseEncoder): ResponseRun {
    const byId = (this.#responses[Number(watcher.options.withPrevKv)] ??= new Map());
    let responses = byId.get(watcher.id);
    if (responses === undefined)
      byId.set(watcher.id, (responses = encoder.run(watcher, this.batches)));
    return responses;
  }
}
