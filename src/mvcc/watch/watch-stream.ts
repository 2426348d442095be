import { assert, defined } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { FilterType, type WatchCreateRequest, type WatchRequest } from '../../pb/index.ts';
import type { History } from '../ports.ts';
import type { CoalescedEvents } from './coalesced-events.ts';
import type { CommitDelivery } from './commit-delivery.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import { allowanceOf } from './history-pace.ts';
import {
  type BacklogMemory,
  type Output,
  ResponseBacklog,
  type ResponseSink,
} from './response-backlog.ts';
import type { ResponseEncoder } from './response-encoder.ts';
import { type StreamPort, Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import {
  type HistoryPace,
  overlaps,
  type WatcherOptions,
  type WatchId,
  watchedKeys,
} from './watcher-spec.ts';

/** The watch ID of a response that concerns no watcher, or all of them (etcd's InvalidWatchID). */
const INVALID_WATCH_ID: WatchId = -1n;
/** The watch ID with which a create request asks the server to assign one (etcd's AutoWatchID). */
const AUTO_WATCH_ID: WatchId = 0n;

/** Watchers that a compaction has cancelled, and that keep their IDs while the stream creates others. */
export const COMPACTED_WATCHERS_MAX = 10_000;

const CancelReason = {
  compacted: 'etcdserver: mvcc: required revision has been compacted',
  duplicateId: 'mvcc: duplicate watch ID provided on the WatchStream',
  emptyRange: 'mvcc: watcher range is empty',
} as const;

/** What decides whether watchers can resume on another member. */
export interface ResumptionLimits {
  /** A watcher with two responses after this revision is busy. Its last one is seconds old at most. */
  readonly recentRevision: Revision;
  /** The compact revision of the other members. If it is unknown, quiet watchers cannot resume. */
  readonly compactRevision: Revision | undefined;
}

/**
 * One client's watch stream: handles its requests, and sends its watchers' events in order.
 *
 * While the sink applies backpressure, responses wait in a {@link ResponseBacklog}. Once that has no
 * room, the stream is full: requests are not accepted, progress notifications are dropped, and
 * events stay in the store until the sink drains.
 */
export class WatchStream implements StreamPort {
  readonly unsynced: Set<Watcher> = new Set();
  readonly paused: Set<Watcher> = new Set();
  readonly pace: HistoryPace | undefined;
  readonly #sink: ResponseSink;
  readonly #backlog: ResponseBacklog;
  readonly #encoder: ResponseEncoder;
  readonly #groups: WatcherGroups;
  readonly #commits: CommitDelivery;
  readonly #history: () => History;
  readonly #onClose: (stream: WatchStream) => void;
  readonly #watchers = new Map<WatchId, Watcher>();
  /** Those of them in state `compacted`, oldest first. */
  readonly #compacted = new Set<WatchId>();
  #isFull = false;
  /** The revision at the last {@link hold}, until its release. A held stream is full. */
  #heldAt: Revision | undefined = undefined;
  #pendingEvents = 0;
  #isClosed = false;
  /** Where the search for a free id starts. */
  #nextId: WatchId = 0n;

  constructor(
    sink: ResponseSink,
    shared: {
      encoder: ResponseEncoder;
      groups: WatcherGroups;
      commits: CommitDelivery;
      history: () => History;
      backlogs: BacklogMemory;
    },
    onClose: (stream: WatchStream) => void,
  ) {
    this.#sink = sink;
    this.pace = sink.pace;
    this.#backlog = new ResponseBacklog(sink, shared.backlogs);
    this.#encoder = shared.encoder;
    this.#groups = shared.groups;
    this.#commits = shared.commits;
    this.#history = shared.history;
    this.#onClose = onClose;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  checkFull(): boolean {
    if (this.#isFull || this.#backlog.hasRoom(this.size)) return this.#isFull;
    this.#isFull = true;
    this.#groups.queue.update(this);
    return true;
  }

  /**
   * Events that wait for the client to read: those sent since the sink applied backpressure. Events
   * that stay in the store are not counted.
   */
  get pendingEvents(): number {
    return this.#pendingEvents;
  }

  get readsEvents(): boolean {
    return this.#sink.readsEvents === true;
  }

  get canCoalesce(): boolean {
    return this.#sink.sendMany !== undefined;
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** Without the watchers that a compaction has cancelled, which a client need not cancel itself. */
  get activeSize(): number {
    return this.#watchers.size - this.#compacted.size;
  }

  /** Watchers that hold an ID, including those cancelled by compaction. */
  get watchers(): Iterable<Watcher> {
    return this.#watchers.values();
  }

  /**
   * Handles one request. For a create request, `denial` is the reason if the permission check
   * failed. Returns false if the stream is full: nothing was done, and the caller must retry the
   * request after {@link drained}, before any later one. An empty request is ignored.
   */
  handle(request: WatchRequest, denial?: string): boolean {
    assert(!this.#isClosed, 'watch stream: a request must not follow the close');
    this.#commits.release();
    if (this.#isFull) return false;
    if (request.createRequest !== undefined) this.#create(request.createRequest, denial);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) this.#reportProgress();
    return true;
  }

  /**
   * Called when the sink has drained. The caller should retry its pending requests now, before the
   * hub's next catch-up pass can fill the sink again.
   */
  drained(): void {
    this.#backlog.drained();
    if (!this.#backlog.isBlocked) this.#pendingEvents = 0;
    this.#updateFull();
  }

  /** Queues the paused watchers that have an allowance again. The caller should run the next pass. */
  resumePaused(): void {
    for (const watcher of this.paused) if (allowanceOf(watcher) > 0) this.#groups.resume(watcher);
  }

  /** Makes the stream full until {@link release}, so that it gets no event of a later commit. */
  hold(): void {
    this.#commits.release();
    this.#heldAt = this.#groups.revision;
    this.#updateFull();
  }

  /** Ends the hold. The caller should retry its pending requests, and run the next catch-up pass. */
  release(): void {
    this.#heldAt = undefined;
    this.#updateFull();
  }

  /** Cancels a watcher of a held stream on the server's behalf, and frees its ID. */
  revoke(watchId: WatchId, cancelReason: string): void {
    assert(this.#heldAt !== undefined, 'watch stream: only a held stream may revoke a watcher');
    this.#cancel(watchId, cancelReason);
  }

  /**
   * Before a held stream ends for its client to resume it: notifies each quiet watcher that would
   * resume at a compacted revision, even if it has not requested progress. One step for each watcher.
   */
  *passCompaction(): Generator<void> {
    const heldAt = defined(this.#heldAt, 'watch stream: only a held stream may pass a compaction');
    const { compactRevision } = this.#history();
    for (const { id, state, next, resumeRevision } of this.#watchers.values()) {
      const reached = state === 'synced' ? heldAt : Math.min(heldAt, next - 1);
      if (state !== 'compacted' && resumeRevision < compactRevision && reached >= resumeRevision)
        this.#send(this.#encoder.control(reached, { watchId: id }));
      yield;
    }
    this.#backlog.flush();
  }

  #updateFull(): void {
    this.#isFull = this.#heldAt !== undefined || !this.#backlog.hasRoom(this.size);
    this.#groups.queue.update(this);
  }

  /**
   * Called at each progress interval. Sends a progress notification to each synced watcher that
   * requested them and has had no event since the last tick.
   */
  progressTick(): void {
    this.#commits.release();
    for (const watcher of this.#watchers.values()) {
      if (!watcher.options.notifiesProgress) continue;
      if (watcher.isIdle && this.#isUpToDate(watcher)) this.#sendProgress(watcher.id);
      watcher.isIdle = true;
    }
  }

  /**
   * Called before the server ends the stream, for the client to resume it on another member.
   * Returns false, and sends nothing, if a watcher might notice. Otherwise sends a progress
   * notification to each watcher that has requested them.
   */
  prepareResumption(limits: ResumptionLimits): boolean {
    this.#commits.release();
    for (const watcher of this.#watchers.values())
      if (!this.#canResume(watcher, limits)) return false;
    this.sendLastProgress();
    return true;
  }

  /** Before the stream ends: lets each watcher that has requested progress resume at this revision. */
  sendLastProgress(): void {
    this.#commits.release();
    for (const watcher of this.#watchers.values())
      if (this.#expectsProgress(watcher)) this.#sendControl({ watchId: watcher.id });
    this.#backlog.flush();
  }

  /** A client resumes after its last response, which for a quiet key may be compacted by now. */
  #canResume(watcher: Watcher, { recentRevision, compactRevision }: ResumptionLimits): boolean {
    const { options, lastResponse, previousResponse, state } = watcher;
    const { revision } = this.#groups;
    const history = this.#history();
    const resumeRevision = this.#expectsProgress(watcher) ? revision + 1 : watcher.resumeRevision;
    if (state === 'compacted') return true;
    if (resumeRevision < Math.max(history.compactRevision, compactRevision ?? 0)) return false;
    if (resumeRevision > revision || previousResponse > recentRevision) return true;
    if (compactRevision === undefined) return false;
    // Without a response, it would resume at the revision of its creation, which it must not see.
    const isNew = options.startRevision === 0 && lastResponse === 0;
    return !isNew || history.unchangedUntil(watchedKeys(options), resumeRevision) > resumeRevision;
  }

  /** Closes all watchers without sending a response. The stream must not be used again. */
  close(): void {
    this.#isClosed = true;
    for (const watcher of this.#watchers.values()) this.#groups.retire(watcher, 'closed');
    this.#watchers.clear();
    this.#compacted.clear();
    this.#backlog.close();
    this.#onClose(this);
  }

  deliver(watcher: Watcher, revision: Revision, batch: EventBatch | EncodedEvents): void {
    // Send all fragments of a response, even if the sink applies backpressure in between.
    for (const response of this.#encoder.events(revision, watcher, batch)) this.#send(response);
    if (watcher.state === 'synced') watcher.respondedAt(revision);
    this.#countDelivery(watcher, batch.count, 1);
  }

  deliverCoalesced(watcher: Watcher, coalesced: CoalescedEvents): void {
    assert(
      this.#sink.sendMany !== undefined,
      'watch stream: the sink must support coalesced responses',
    );
    this.#send(coalesced.responses(watcher, this.#encoder));
    watcher.respondedAt((coalesced.batches.at(-1) as EventBatch).firstRevision);
    this.#countDelivery(watcher, coalesced.events, coalesced.batches.length);
  }

  deliverCompacted(watcher: Watcher, compactRevision: Revision): void {
    assert(!this.#isFull, 'watch stream: a cancellation must not be sent to a full sink');
    this.#compacted.add(watcher.id);
    this.#sink.onCompacted?.();
    const canceled = { watchId: watcher.id, canceled: true, compactRevision };
    this.#send(this.#encoder.control(0, canceled));
  }

  #countDelivery(watcher: Watcher, events: number, responses: number): void {
    watcher.isIdle = false;
    this.#groups.eventsSent += events;
    this.#groups.responsesSent += responses;
    if (this.#backlog.isBlocked) this.#pendingEvents += events;
  }

  #create(request: WatchCreateRequest, denial: string | undefined): void {
    const options = optionsFrom(request);
    const { key, range } = options;
    if (request.startRevision < 0) this.#reject(CancelReason.compacted);
    else if (denial !== undefined) this.#reject(denial);
    else if (typeof range === 'object' && key >= range.end) this.#reject(CancelReason.emptyRange);
    else {
      const id = request.watchId === AUTO_WATCH_ID ? this.#freeId() : request.watchId;
      if (this.#watchers.has(id)) this.#reject(CancelReason.duplicateId);
      else this.#add(id, options);
    }
  }

  #add(id: WatchId, options: WatcherOptions): void {
    for (const oldest of this.#compacted) {
      if (this.#compacted.size <= COMPACTED_WATCHERS_MAX) break;
      this.#remove(oldest);
    }
    const watcher = new Watcher(id, options, this, this.#firstNeeded(options));
    watcher.createdAt = this.#groups.revision;
    watcher.resumeRevision = options.startRevision || this.#groups.revision;
    const { restriction } = this.#sink;
    if (restriction !== undefined && overlaps(options, restriction))
      watcher.restriction = restriction;
    this.#watchers.set(id, watcher);
    this.#sendControl({ watchId: id, created: true });
    this.#groups.regroup(watcher);
  }

  /**
   * Clients resume a watch after its last event, which for a quiet key is long ago. The key index
   * can often show that most of that history need not be read.
   */
  #firstNeeded(options: WatcherOptions): Revision {
    const { startRevision } = options;
    const { revision } = this.#groups;
    if (startRevision === 0) return revision + 1;
    if (startRevision > revision) return startRevision;
    return this.#history().unchangedUntil(watchedKeys(options), startRevision);
  }

  #freeId(): WatchId {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #reject(cancelReason: string): void {
    this.#sendControl({ watchId: INVALID_WATCH_ID, created: true, canceled: true, cancelReason });
  }

  #cancel(watchId: WatchId, cancelReason = ''): void {
    if (this.#remove(watchId)) this.#sendControl({ watchId, canceled: true, cancelReason });
  }

  #remove(watchId: WatchId): boolean {
    const watcher = this.#watchers.get(watchId);
    if (watcher !== undefined) this.#groups.retire(watcher, 'closed');
    this.#compacted.delete(watchId);
    return this.#watchers.delete(watchId);
  }

  /** Sends one progress response for the whole stream, but only if every watcher is up to date. */
  #reportProgress(): void {
    if (this.#watchers.size === 0 || this.unsynced.size > 0) return;
    for (const watcher of this.#watchers.values()) if (!this.#isUpToDate(watcher)) return;
    this.#sendProgress(INVALID_WATCH_ID);
  }

  #expectsProgress(watcher: Watcher): boolean {
    return watcher.options.notifiesProgress && this.#isUpToDate(watcher);
  }

  #isUpToDate(watcher: Watcher): boolean {
    if (watcher.state !== 'synced') return false;
    return watcher.options.startRevision <= this.#groups.revision;
  }

  #sendProgress(watchId: WatchId): void {
    if (!this.#isFull) this.#sendControl({ watchId });
  }

  #sendControl(fields: Parameters<ResponseEncoder['control']>[1]): void {
    this.#send(this.#encoder.control(this.#groups.revision, fields));
  }

  #send(output: Output): void {
    // A response that is too large for gRPC closes its stream while it is sent.
    if (this.#isClosed) return;
    this.#backlog.send(output);
    this.checkFull();
  }
}

/** Interprets `range_end`: empty for a single key, `\0` for no upper bound. */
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
