import type { Revision } from '../../base/ids.ts';
import type { EventBatch } from './event-batch.ts';
import type { ResponseEncoder } from './response-encoder.ts';
import type { Watcher, WatchId } from './watcher.ts';
import type { Audience } from './watcher-index.ts';

/** Bytes of a run's responses, roughly, beyond which a commit begins the next run. */
export const RUN_BYTES_MAX = 32_768;
/** Bytes of a response beside its keys and values, roughly. */
const ENVELOPE_BYTES = 64;

/**
 * Commits in a row that concern one audience. Each makes a response of its own, but a watcher is
 * handed all of them at once.
 */
export class EventRun {
  readonly audience: Audience;
  /** One for each commit. */
  readonly batches: EventBatch[] = [];
  events = 0;
  #bytes = 0;
  /** By the two options that shape a response, then by id. */
  readonly #responses: Map<WatchId, readonly Uint8Array[]>[] = [];

  constructor(audience: Audience) {
    this.audience = audience;
  }

  get #first(): Revision {
    return this.batches[0]?.firstRevision ?? 0;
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

  /** Whether there are several commits, and each of their events is due to the watcher. */
  suits(watcher: Watcher): boolean {
    return this.batches.length > 1 && watcher.wantsAllFrom(this.#first);
  }

  /** The responses for a watcher that it suits: one array for all who get the same. */
  responses(watcher: Watcher, encoder: ResponseEncoder): readonly Uint8Array[] {
    const { withPrevKv, isFragmented } = watcher.options;
    const byId = (this.#responses[(withPrevKv ? 2 : 0) + (isFragmented ? 1 : 0)] ??= new Map());
    const known = byId.get(watcher.id);
    if (known !== undefined) return known;
    const responses: Uint8Array[] = [];
    for (const batch of this.batches) {
      for (const part of encoder.events(batch.firstRevision, watcher, batch)) responses.push(part);
    }
    byId.set(watcher.id, responses);
    return responses;
  }
}
