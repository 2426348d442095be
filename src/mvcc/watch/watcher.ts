import { fromLatin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { KeySpan } from '../key-index.ts';
import type { CoalescedEvents } from './coalesced-events.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import type { WatchEvent } from './watch-event.ts';

/** Id of a watch as on the wire: any int64, unique in its stream. */
export type WatchId = bigint;

/**
 * Where a watcher gets its events from.
 *
 *   synced     from commits, starting at `next` (which may be a future revision)
 *   queued     from history, in a later catch-up pass, once its stream is not full
 *   reading    from history, by the catch-up pass in flight
 *   compacted  none: cancelled by compaction; keeps its ID until the client cancels it
 *   closed     none: the client cancelled it, or its stream is closed
 *
 *   new     -> synced | queued                 synced -> queued (stream full, store replaced)
 *   reading -> synced | queued | compacted     queued -> reading              any -> closed
 */
export type WatcherState = 'synced' | 'queued' | 'reading' | 'compacted' | 'closed';

/** The options of a validated create request. Keys are latin1 strings. */
export interface WatcherOptions {
  readonly key: string;
  /** Watches [key, end), all keys from `key` on, or `key` alone. */
  readonly range: { readonly end: string } | 'open' | 'single';
  /** The requested start revision; 0 means the next revision. */
  readonly startRevision: Revision;
  readonly dropsPuts: boolean;
  readonly dropsDeletes: boolean;
  readonly withPrevKv: boolean;
  readonly isFragmented: boolean;
  readonly notifiesProgress: boolean;
}

/** A watcher's key or range, in the form that the key index takes. */
export function watchedKeys({ key, range }: WatcherOptions): Uint8Array | KeySpan {
  const start = fromLatin1(key);
  if (range === 'single') return start;
  return { start, end: range === 'open' ? undefined : fromLatin1(range.end) };
}

/** A watcher's stream, as seen by the code that delivers events. */
export interface StreamPort {
  /** True when nothing more should be delivered until the stream is drained. */
  readonly isFull: boolean;
  /** Like `isFull`, but also notices that other streams have taken the memory for backlogs. */
  checkFull(): boolean;
  /** Its watchers in state `queued` or `reading`. */
  readonly unsynced: Set<Watcher>;
  /** Sends one or more events, in a response with `revision` in its header. */
  deliver(watcher: Watcher, revision: Revision, batch: EventBatch | EncodedEvents): void;
  readonly canCoalesce: boolean;
  /** Whether its responses must not be spooled. */
  readonly readsEvents: boolean;
  /** Sends coalesced responses. `coalesced.appliesTo(watcher)` must be true. */
  deliverCoalesced(watcher: Watcher, coalesced: CoalescedEvents): void;
  /** Sends the response that cancels a compacted watcher. The stream must not be full. */
  deliverCompacted(watcher: Watcher, compactRevision: Revision): void;
}

/** One watch of one stream: a few hundred bytes and its keys, however far behind it is. */
export class Watcher {
  readonly id: WatchId;
  readonly options: WatcherOptions;
  readonly stream: StreamPort;
  state: WatcherState = 'closed';
  /** The lowest revision that the watcher still needs. */
  next: Revision;
  /** The revision from which etcd's Go client would resume it, or an earlier one. */
  resumeRevision: Revision = 0;
  /** The revisions of its last two responses; 0 if it has had fewer. */
  lastResponse: Revision = 0;
  previousResponse: Revision = 0;
  /** Orders unsynced watchers by when they became unsynced. */
  ticket = 0;
  /** True when no event went out since the last tick of the progress interval. */
  isIdle = true;

  constructor(id: WatchId, options: WatcherOptions, stream: StreamPort, next: Revision) {
    this.id = id;
    this.options = options;
    this.stream = stream;
    this.next = next;
  }

  /** To be called when it is sent all its events up to `revision`. */
  respondedAt(revision: Revision): void {
    this.previousResponse = this.lastResponse;
    this.lastResponse = revision;
    this.resumeRevision = revision + 1;
  }

  /** Whether the watcher wants every event on its keys, starting at `revision`. */
  wantsAllFrom(revision: Revision): boolean {
    return this.next <= revision && !this.options.dropsPuts && !this.options.dropsDeletes;
  }

  /** Whether the watcher wants `event`, which must be on one of its keys. */
  wants(event: WatchEvent): boolean {
    if (event.revision < this.next) return false;
    return event.isDelete ? !this.options.dropsDeletes : !this.options.dropsPuts;
  }
}
