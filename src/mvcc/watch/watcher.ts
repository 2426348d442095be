import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { storedKey } from '../backend/stored-key.ts';
import type { CoalescedEvents } from './coalesced-events.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import type { WatchEvent } from './watch-event.ts';
import type {
  HistoryPace,
  Restriction,
  WatcherOptions,
  WatcherSpec,
  WatchId,
} from './watcher-spec.ts';

/**
 * Where a watcher gets its events from.
 *
 *   synced     from commits, starting at `next` (which may be a future revision)
 *   queued     from history, in a later catch-up pass, once its stream is not full
 *   reading    from history, by the catch-up pass in flight
 *   paused     none, until its stream's `HistoryPace` allows more history
 *   compacted  none: cancelled by compaction; keeps its ID until the client cancels it
 *   closed     none: the client cancelled it, or its stream is closed
 *
 *   new     -> synced | queued                 synced -> queued (stream full, store replaced)
 *   queued  -> reading | paused                reading -> synced | queued | paused | compacted
 *   paused  -> queued                          any -> closed
 */
export type WatcherState = 'synced' | 'queued' | 'reading' | 'paused' | 'compacted' | 'closed';

/** A watcher's stream, as seen by the code that delivers events. */
export interface StreamPort {
  /** True when nothing more should be delivered until the stream is drained. */
  readonly isFull: boolean;
  /** Like `isFull`, but also notices that other streams have taken the memory for backlogs. */
  checkFull(): boolean;
  /** Its watchers in state `queued` or `reading`. */
  readonly unsynced: Set<Watcher>;
  /** Its watchers in state `paused`. */
  readonly paused: Set<Watcher>;
  readonly pace: HistoryPace | undefined;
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
export class Watcher implements WatcherSpec {
  readonly id: WatchId;
  readonly options: WatcherOptions;
  readonly stream: StreamPort;
  state: WatcherState = 'closed';
  next: Revision;
  /** The revision from which etcd's Go client would resume it, or an earlier one. */
  resumeRevision: Revision = 0;
  /** The store's revision at its creation. Events up to it are subject to a `HistoryPace`. */
  createdAt: Revision = 0;
  /** The key whose allowance it needs next, as far as that is known. */
  awaitedKey: Uint8Array | undefined = undefined;
  /** The revisions of its last two responses; 0 if it has had fewer. */
  lastResponse: Revision = 0;
  previousResponse: Revision = 0;
  /** Orders unsynced watchers by when they became unsynced. */
  ticket = 0;
  /** True when no event went out since the last tick of the progress interval. */
  isIdle = true;
  /** Its stream's, if that concerns its keys. */
  restriction: Restriction | undefined = undefined;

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

  get isRestricted(): boolean {
    return this.restriction?.applies() === true;
  }

  wantsAllFrom(revision: Revision): boolean {
    const { dropsPuts, dropsDeletes } = this.options;
    return this.next <= revision && !dropsPuts && !dropsDeletes && !this.isRestricted;
  }

  wants(event: WatchEvent): boolean {
    if (event.revision < this.next || this.#hides(event)) return false;
    return event.isDelete ? !this.options.dropsDeletes : !this.options.dropsPuts;
  }

  #hides({ kv }: WatchEvent): boolean {
    const { restriction } = this;
    if (restriction?.applies() !== true) return false;
    const key = latin1(storedKey(kv));
    return key >= restriction.start && key < restriction.end;
  }
}
