import type { EventBatch } from './event-batch.ts';
import type { FramedResponses, ResponseEncoder } from './response-encoder.ts';
import type { WatcherSpec, WatchId } from './watcher-spec.ts';

/** Approximate limit on the size of coalesced responses. A commit beyond it starts a new batch. */
export const COALESCED_BYTES_MAX = 61_440;
/** Approximate size of a response without its keys and values. */
const ENVELOPE_BYTES = 64;

/**
 * The events of consecutive commits for one set of watchers. Each commit still gets its own
 * response, but a watcher receives them all in one delivery, and watchers with the same ID and
 * `prev_kv` option share the encoding.
 */
export class CoalescedEvents {
  /** One for each commit. */
  readonly batches: EventBatch[] = [];
  events = 0;
  #bytes = 0;
  /** Encoded responses, indexed by `prev_kv` (0 or 1), then by watch ID. */
  readonly #responses: Map<WatchId, FramedResponses>[] = [];

  /**
   * Adds the events of a commit; returns false if they do not fit. The first commit always fits.
   */
  add(batch: EventBatch): boolean {
    let bytes = this.#bytes + ENVELOPE_BYTES;
    for (const event of batch.events) bytes += event.bytes;
    if (bytes > COALESCED_BYTES_MAX && this.batches.length > 0) return false;
    this.#bytes = bytes;
    this.events += batch.events.length;
    this.batches.push(batch);
    return true;
  }

  /**
   * Whether coalescing applies to `watcher`: there are several commits, it wants all their events,
   * and none of its responses could need fragmenting.
   */
  appliesTo(watcher: WatcherSpec): boolean {
    const { batches } = this;
    if (batches.length < 2 || (watcher.options.isFragmented && this.events > batches.length))
      return false;
    return watcher.wantsAllFrom((batches[0] as EventBatch).firstRevision);
  }

  /** The encoded responses for a watcher that this {@link appliesTo}; encoded once, then shared. */
  responses(watcher: WatcherSpec, encoder: ResponseEncoder): FramedResponses {
    const byId = (this.#responses[Number(watcher.options.withPrevKv)] ??= new Map());
    let responses = byId.get(watcher.id);
    if (responses === undefined)
      byId.set(watcher.id, (responses = encoder.framed(watcher, this.batches)));
    return responses;
  }
}
