/**
 * Dispatches the store's changes to all watchers.
 *
 * Synced watchers receive each change as it is committed. Unsynced watchers (with a past start
 * revision, or a slow client) catch up from the store, in passes that the caller runs while
 * {@link WatchHub.needsCatchUp} is true. The hub itself has no clock and no timer.
 */
import { assert, defined } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { runSteps } from '../../base/steps.ts';
import type { Change, ChangeSink, History, Interest } from '../ports.ts';
import { type ResponseRoom, unlimitedRoom } from '../response-room.ts';
import { CatchUpPass, type HistorySize } from './catch-up.ts';
import { CommitDelivery } from './commit-delivery.ts';
import { EventBatches } from './event-batches.ts';
import type { ResponseSink } from './response-backlog.ts';
import { ResponseEncoder, type ResponseEncoderOptions } from './response-encoder.ts';
import { WatchEvent } from './watch-event.ts';
import { WatchStream } from './watch-stream.ts';
import type { Watcher } from './watcher.ts';
import { type DeliveryObserver, WatcherGroups } from './watcher-groups.ts';

export interface WatchHubOptions extends ResponseEncoderOptions {
  readonly observer?: DeliveryObserver | undefined;
  readonly responses?: ResponseRoom | undefined;
}

export interface WatchCounts {
  readonly streams: number;
  readonly watchers: number;
  /** Unsynced watchers, which have not yet received all past events. */
  readonly slowWatchers: number;
  /** The sum of {@link WatchStream.pendingEvents}. */
  readonly pendingEvents: number;
}

export class WatchHub implements ChangeSink {
  /** Grows whenever a key of an unsynced watcher changes. */
  missedChanges = 0;
  readonly #groups: WatcherGroups;
  readonly #encoder: ResponseEncoder;
  readonly #commits: CommitDelivery;
  readonly #room: ResponseRoom;
  readonly #streams = new Set<WatchStream>();
  #history: History | undefined;
  #isReading = false;
  /** The events of the next revision, while its write is suspended. */
  #staged: EventBatches | undefined;
  /**
   * The last key passed to {@link interest}, and its latin1 string. Most commits change one key.
   */
  #lastKey: Uint8Array | undefined;
  #lastKeyText = '';

  constructor(options: WatchHubOptions) {
    this.#groups = new WatcherGroups(options.observer);
    this.#commits = new CommitDelivery(this.#groups);
    this.#room = options.responses ?? unlimitedRoom();
    this.#encoder = new ResponseEncoder(options);
  }

  /** Attaches the store. Call it after the store is restored and before its first commit. */
  attach(history: History): void {
    assert(this.#history === undefined, 'watch hub: the store must not be attached twice');
    this.#history = history;
    this.#groups.revision = history.currentRevision;
  }

  /** Opens a stream that sends its responses to `sink` until it is closed. */
  openStream(sink: ResponseSink): WatchStream {
    assert(this.#history !== undefined, 'watch hub: the store must be attached first');
    const shared = {
      encoder: this.#encoder,
      groups: this.#groups,
      commits: this.#commits,
      history: () => this.#store(),
      backlogs: this.#room.backlogs,
    };
    const stream = new WatchStream(sink, shared, (closed) => this.#streams.delete(closed));
    this.#streams.add(stream);
    return stream;
  }

  interest(key: Uint8Array): Interest {
    if (this.hasUnsynced && this.#groups.queue.index.interest(latin1(key)) !== 'none')
      this.missedChanges++;
    if (this.#groups.synced.size === 0) return 'none';
    this.#lastKey = key;
    this.#lastKeyText = latin1(key);
    return this.#groups.synced.interest(this.#lastKeyText);
  }

  stage(revision: Revision, changes: readonly Change[]): void {
    assert(revision === this.#groups.revision + 1, 'watch hub: revisions must be consecutive');
    this.#groups.trackJoins();
    this.#staged ??= new EventBatches(this.#groups.synced);
    this.#encode(this.#staged, revision, changes);
  }

  committed(revision: Revision, changes: readonly Change[]): void {
    assert(revision === this.#groups.revision + 1, 'watch hub: revisions must be consecutive');
    const staged = this.#staged;
    this.#staged = undefined;
    this.#groups.revision = revision;
    if (staged !== undefined) {
      this.#encode(staged, revision, changes);
      this.#groups.requeueJoined();
      if (staged.encoded !== undefined) this.#commits.addEncoded(staged.encoded);
      staged.release();
    } else if (changes.length > 0) {
      const batches = new EventBatches(this.#groups.synced);
      this.#addEvents(batches, revision, changes);
      this.#commits.add(batches.byWatcherSet);
    }
  }

  #encode(batches: EventBatches, revision: Revision, changes: readonly Change[]): void {
    this.#addEvents(batches, revision, changes);
    runSteps(batches.encode(this.#room, true));
  }

  #addEvents(batches: EventBatches, revision: Revision, changes: readonly Change[]): void {
    for (const change of changes) {
      const key = change.key === this.#lastKey ? this.#lastKeyText : latin1(change.key);
      batches.add(key, new WatchEvent(revision, change));
    }
  }

  /**
   * Runs `commit`, which may commit many revisions. Their events may be held until it returns, so
   * that each watcher needs only one delivery.
   */
  coalesce(commit: () => void): void {
    this.#commits.coalesce(commit);
  }

  /**
   * Does nothing: a watcher that needs compacted history is cancelled by its next catch-up pass.
   */
  compacted(): void {}

  /**
   * Replaces the attached store with one that has the same history, at the same or a later
   * revision. Watchers catch up on the revisions in between, unless the new store has compacted
   * them. The old store may close once its reads in progress have completed.
   */
  restored(history: History): void {
    assert(this.#staged === undefined, 'watch hub: a suspended write must be finished first');
    this.#commits.release();
    const revision = history.currentRevision;
    // A diverged store may have had a higher revision, but then its streams have been closed.
    const isForward = revision >= this.#groups.revision || this.#streams.size === 0;
    assert(isForward, 'watch hub: the revision must not decrease while streams are open');
    this.#history = history;
    this.#groups.advanceTo(revision, this.#watchers());
  }

  /** Events handed to streams so far. */
  get eventsSent(): number {
    return this.#groups.eventsSent;
  }

  /** Counts streams and watchers. Takes time linear in the number of watchers. */
  counts(): WatchCounts {
    let watchers = 0;
    let slowWatchers = 0;
    for (const { state } of this.#watchers()) {
      watchers++;
      if (state !== 'synced' && state !== 'compacted') slowWatchers++;
    }
    let pendingEvents = 0;
    for (const stream of this.#streams) pendingEvents += stream.pendingEvents;
    return { streams: this.#streams.size, watchers, slowWatchers, pendingEvents };
  }

  get hasUnsynced(): boolean {
    return this.#groups.queue.index.size > 0;
  }

  /** Whether unsynced watchers are queued and no pass is in flight. */
  get needsCatchUp(): boolean {
    return !this.#isReading && this.#groups.queue.hasWork;
  }

  /**
   * Runs one pass, if {@link needsCatchUp} is true. The pass completes synchronously if all its
   * rows are in memory, and otherwise when the promise resolves. Rejects if the store cannot be
   * read, which is fatal to the member. Resolves to {@link CatchUpPass.covered}.
   */
  async catchUp(): Promise<HistorySize | undefined> {
    if (!this.needsCatchUp) return undefined;
    this.#commits.release();
    this.#isReading = true;
    try {
      const pass = new CatchUpPass(this.#groups, () => this.#store(), this.#room);
      await pass.run();
      return pass.covered;
    } finally {
      this.#isReading = false;
    }
  }

  /** Resolves in a later turn, when the store's budget allows the next pass. */
  yieldTurn(): Promise<void> {
    return this.#store().yieldTurn();
  }

  #store(): History {
    return defined(this.#history, 'watch hub: the store must be attached first');
  }

  *#watchers(): Iterable<Watcher> {
    for (const stream of this.#streams) yield* stream.watchers;
  }

  checkInvariants(): void {
    this.#groups.queue.checkInvariants(this.#streams);
    this.#groups.checkInvariants(this.#watchers());
  }
}
