import { assert } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { SpoolableMessage } from '../../base/spool.ts';
import { FilterType, type WatchCreateRequest, type WatchRequest } from '../../pb/index.ts';
import type { CoalescedEvents } from './coalesced-events.ts';
import type { CommitDelivery } from './commit-delivery.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import type { ResponseEncoder, ResponseRun } from './response-encoder.ts';
import { type Outlet, Watcher, type WatcherOptions, type WatchId } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';

/** The way to the client of a stream. */
export interface ResponseSink {
  /**
   * Takes one encoded WatchResponse, whose bytes others may share; false when it wants no more
   * until {@link WatchStream.drained}. It must not call the stream or the hub from inside.
   */
  readonly send: (response: SpoolableMessage) => boolean;
  /**
   * As `send` for each; sinks that get the same responses get the same run. A sink without it gets
   * each event while that is committed.
   */
  readonly sendMany?: ((run: ResponseRun) => boolean) | undefined;
  /** Set by a sink that decodes the responses, so that they must not be spooled. */
  readonly readsEvents?: boolean;
}

/** Watch id of a response that is about no watcher, or about all. */
const NO_WATCHER: WatchId = -1n;
/** Watch id of a create request that leaves the choice to us. */
const PICK_ID: WatchId = 0n;

const CancelReason = {
  compacted: 'etcdserver: mvcc: required revision has been compacted',
  duplicateId: 'mvcc: duplicate watch ID provided on the WatchStream',
  emptyRange: 'mvcc: watcher range is empty',
} as const;

/**
 * The watchers of one client stream: answers its requests and carries their events, in the
 * order in which they happen.
 *
 * Nothing is ever queued here. While the sink is full, requests are refused, progress
 * notifications are dropped and events are left in the store, to be read when there is room: a
 * client that does not read costs what its watchers cost, and what its sink chose to hold.
 */
export class WatchStream implements Outlet {
  readonly lagging: Set<Watcher> = new Set();
  readonly #sink: ResponseSink;
  readonly #encoder: ResponseEncoder;
  readonly #groups: WatcherGroups;
  readonly #commits: CommitDelivery;
  readonly #onClose: (stream: WatchStream) => void;
  readonly #watchers = new Map<WatchId, Watcher>();
  #isFull = false;
  #pendingEvents = 0;
  #isClosed = false;
  /** Where the search for a free id starts. */
  #nextId: WatchId = 0n;

  constructor(
    sink: ResponseSink,
    shared: { encoder: ResponseEncoder; groups: WatcherGroups; commits: CommitDelivery },
    onClose: (stream: WatchStream) => void,
  ) {
    this.#sink = sink;
    this.#encoder = shared.encoder;
    this.#groups = shared.groups;
    this.#commits = shared.commits;
    this.#onClose = onClose;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /**
   * Events that wait for the client to read: those of the responses that filled the sink. Later
   * events stay in the store, and are not counted.
   */
  get pendingEvents(): number {
    return this.#pendingEvents;
  }

  get readsEvents(): boolean {
    return this.#sink.readsEvents === true;
  }

  get takesRuns(): boolean {
    return this.#sink.sendMany !== undefined;
  }

  /** Watchers that hold an id, those that compaction cancelled among them. */
  get watchers(): Iterable<Watcher> {
    return this.#watchers.values();
  }

  /**
   * Carries out one request. `refusal` is why the caller does not permit it, if it is a create.
   * False when the stream is full: nothing was done, and the request is to be offered again
   * after {@link drained}, before further ones. A request without content is ignored.
   */
  handle(request: WatchRequest, refusal?: string): boolean {
    assert(!this.#isClosed, 'watch stream: request after close');
    this.#commits.release();
    if (this.#isFull) return false;
    if (request.createRequest !== undefined) this.#create(request.createRequest, refusal);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) this.#reportProgress();
    return true;
  }

  /**
   * To be called when the sink takes responses again. A caller that holds rejected requests offers them
   * now, before the hub's next catch-up, which may well fill the sink again.
   */
  drained(): void {
    this.#isFull = false;
    this.#pendingEvents = 0;
    this.#groups.resume(this);
  }

  /**
   * To be called when a progress interval has passed: tells each watcher that asked for it, got no
   * event since the last tick, and misses none, how far it is.
   */
  progressTick(): void {
    this.#commits.release();
    for (const watcher of this.#watchers.values()) {
      if (!watcher.options.notifiesProgress) continue;
      if (watcher.isIdle && this.#isUpToDate(watcher)) this.#sendProgress(watcher.id);
      watcher.isIdle = true;
    }
  }

  /** Ends all watchers without a word; the stream must not be used again. */
  close(): void {
    this.#isClosed = true;
    for (const watcher of this.#watchers.values()) this.#groups.retire(watcher, 'closed');
    this.#watchers.clear();
    this.#onClose(this);
  }

  deliver(watcher: Watcher, revision: Revision, batch: EventBatch | EncodedEvents): void {
    // The fragments of one response stay together, whatever the sink says in between.
    for (const response of this.#encoder.events(revision, watcher, batch)) this.#send(response);
    this.#countDelivery(watcher, batch.count, 1);
  }

  deliverRun(watcher: Watcher, run: CoalescedEvents): void {
    assert(this.#sink.sendMany !== undefined, 'watch stream: a run for a sink that takes none');
    if (!this.#sink.sendMany(run.responses(watcher, this.#encoder))) this.#isFull = true;
    this.#countDelivery(watcher, run.events, run.batches.length);
  }

  deliverCompacted(watcher: Watcher, compactRevision: Revision): void {
    assert(!this.#isFull, 'watch stream: cancellation for a full sink');
    const canceled = { watchId: watcher.id, canceled: true, compactRevision };
    this.#send(this.#encoder.control(0, canceled));
  }

  #countDelivery(watcher: Watcher, events: number, responses: number): void {
    watcher.isIdle = false;
    this.#groups.eventsSent += events;
    this.#groups.responsesSent += responses;
    if (this.#isFull) this.#pendingEvents += events;
  }

  #create(request: WatchCreateRequest, refusal: string | undefined): void {
    const options = optionsFrom(request);
    const { key, range } = options;
    if (request.startRevision < 0) this.#refuse(CancelReason.compacted);
    else if (refusal !== undefined) this.#refuse(refusal);
    else if (typeof range === 'object' && key >= range.end) this.#refuse(CancelReason.emptyRange);
    else {
      const id = request.watchId === PICK_ID ? this.#freeId() : request.watchId;
      if (this.#watchers.has(id)) this.#refuse(CancelReason.duplicateId);
      else this.#add(id, options);
    }
  }

  #add(id: WatchId, options: WatcherOptions): void {
    const { revision } = this.#groups;
    const next = options.startRevision === 0 ? revision + 1 : options.startRevision;
    const watcher = new Watcher(id, options, this, next);
    this.#watchers.set(id, watcher);
    this.#answer({ watchId: id, created: true });
    this.#groups.place(watcher);
  }

  #freeId(): WatchId {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #refuse(cancelReason: string): void {
    this.#answer({ watchId: NO_WATCHER, created: true, canceled: true, cancelReason });
  }

  #cancel(watchId: WatchId): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    this.#groups.retire(watcher, 'closed');
    this.#watchers.delete(watchId);
    this.#answer({ watchId, canceled: true });
  }

  /** One answer for all watchers, or none while any of them may still get earlier events. */
  #reportProgress(): void {
    if (this.#watchers.size === 0) return;
    for (const watcher of this.#watchers.values()) if (!this.#isUpToDate(watcher)) return;
    this.#sendProgress(NO_WATCHER);
  }

  #isUpToDate(watcher: Watcher): boolean {
    if (watcher.state !== 'synced') return false;
    return watcher.options.startRevision <= this.#groups.revision;
  }

  #sendProgress(watchId: WatchId): void {
    if (!this.#isFull) this.#answer({ watchId });
  }

  #answer(fields: Parameters<ResponseEncoder['control']>[1]): void {
    this.#send(this.#encoder.control(this.#groups.revision, fields));
  }

  #send(response: SpoolableMessage): void {
    if (!this.#sink.send(response)) this.#isFull = true;
  }
}

/** The range that the end in a request means: empty for a single key, `\0` for no upper bound. */
function rangeFrom(end: string): WatcherOptions['range'] {
  if (end === '') return 'single';
  return end === '\0' ? 'open' : { end };
}

function optionsFrom(request: WatchCreateRequest): WatcherOptions {
  return {
    // An empty key stands for the smallest one.
    key: request.key.length === 0 ? '\0' : latin1(request.key),
    range: rangeFrom(latin1(request.rangeEnd)),
    startRevision: request.startRevision,
    dropsPuts: request.filters.includes(FilterType.NOPUT),
    dropsDeletes: request.filters.includes(FilterType.NODELETE),
    withPrevKv: request.prevKv,
    isFragmented: request.fragment,
    notifiesProgress: request.progressNotify,
  };
}
