/**
 * Where every change of the store meets everyone who watches.
 *
 * Synced watchers get each change as it is committed. The others (started in the past, or
 * behind a slow client) are brought up to date from the store, in passes that the caller runs
 * when {@link WatchHub.needsCatchUp} says so. The hub itself has no clock and no timer.
 */
import { assert, defined } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Spool } from '../../base/spool.ts';
import { runSteps } from '../../base/steps.ts';
import type { Change, ChangeSink, History, Interest, ResponseRoom } from '../ports.ts';
import { CatchUpPass, PASS_BYTES_MAX, SMALL_PASS_BYTES_MAX } from './catch-up.ts';
import { CommitDelivery } from './commit-delivery.ts';
import { EventBatches } from './event-batches.ts';
import { ResponseEncoder, type ResponseEncoderOptions } from './response-encoder.ts';
import { WatchEvent } from './watch-event.ts';
import { type ResponseSink, WatchStream } from './watch-stream.ts';
import type { Watcher } from './watcher.ts';
import { type DeliveryObserver, WatcherGroups } from './watcher-groups.ts';

export interface WatchHubOptions extends ResponseEncoderOptions {
  readonly observer?: DeliveryObserver;
  /** Passes are smaller while it has no room for a response of any length. */
  readonly responses?: Pick<ResponseRoom, 'hasRoomFor' | 'spool'> | undefined;
}

export interface WatchCounts {
  readonly streams: number;
  readonly watchers: number;
  /** Watchers that miss events which have happened. */
  readonly slowWatchers: number;
  /** The sum of {@link WatchStream.pendingEvents}. */
  readonly pendingEvents: number;
}

interface Staged {
  readonly batches: EventBatches;
  readonly spool: Spool | undefined;
}

export class WatchHub implements ChangeSink {
  readonly #groups: WatcherGroups;
  readonly #encoder: ResponseEncoder;
  readonly #commits: CommitDelivery;
  readonly #responses: WatchHubOptions['responses'];
  readonly #streams = new Set<WatchStream>();
  #history: History | undefined;
  #isReading = false;
  /** The events of the next revision, while its write is suspended. */
  #staged: Staged | undefined;
  /** The key of the last {@link interest}, and its text: most commits have no other. */
  #askedKey: Uint8Array | undefined;
  #askedText = '';

  constructor(options: WatchHubOptions) {
    this.#groups = new WatcherGroups(options.observer);
    this.#commits = new CommitDelivery(this.#groups);
    this.#responses = options.responses;
    this.#encoder = new ResponseEncoder(options);
  }

  /** Plugs in the store, once it is restored and before its first commit. */
  attach(history: History): void {
    assert(this.#history === undefined, 'watch hub: history attached twice');
    this.#history = history;
    this.#groups.revision = history.currentRevision;
  }

  /** A stream that answers into `sink`, until it is closed. */
  openStream(sink: ResponseSink): WatchStream {
    assert(this.#history !== undefined, 'watch hub: stream opened before the store');
    const shared = { encoder: this.#encoder, groups: this.#groups, commits: this.#commits };
    const stream = new WatchStream(sink, shared, (closed) => this.#streams.delete(closed));
    this.#streams.add(stream);
    return stream;
  }

  interest(key: Uint8Array): Interest {
    if (this.#groups.synced.size === 0) return 'none';
    this.#askedKey = key;
    this.#askedText = latin1(key);
    return this.#groups.synced.interest(this.#askedText);
  }

  stage(revision: Revision, changes: readonly Change[]): void {
    assert(revision === this.#groups.revision + 1, 'watch hub: a revision is missing');
    this.#groups.trackJoins();
    this.#staged ??= {
      batches: new EventBatches(this.#groups.synced),
      spool: this.#responses?.spool?.(),
    };
    this.#encode(this.#staged, revision, changes);
  }

  committed(revision: Revision, changes: readonly Change[]): void {
    assert(revision === this.#groups.revision + 1, 'watch hub: a revision is missing');
    const staged = this.#staged;
    this.#staged = undefined;
    this.#groups.revision = revision;
    if (staged !== undefined) {
      this.#encode(staged, revision, changes);
      this.#groups.requeueJoined();
      const { encoded } = staged.batches;
      // The release closes the file if no stream takes the events.
      const release = staged.spool?.retain();
      if (encoded !== undefined) this.#commits.addEncoded(encoded);
      release?.();
    } else if (changes.length > 0) {
      const batches = new EventBatches(this.#groups.synced);
      this.#addEvents(batches, revision, changes);
      this.#commits.add(batches.byWatcherSet);
    }
  }

  #encode({ batches, spool }: Staged, revision: Revision, changes: readonly Change[]): void {
    this.#addEvents(batches, revision, changes);
    runSteps(batches.encode(spool));
  }

  #addEvents(batches: EventBatches, revision: Revision, changes: readonly Change[]): void {
    for (const change of changes) {
      const key = change.key === this.#askedKey ? this.#askedText : latin1(change.key);
      batches.add(key, new WatchEvent(revision, change));
    }
  }

  /**
   * Runs `commit`, which may make many revisions. Their events may wait until it returns, so that a
   * watcher costs one delivery for all of them.
   */
  coalesce(commit: () => void): void {
    this.#commits.coalesce(commit);
  }

  /**
   * Does nothing: a watcher that needs compacted history is told when the catch-up comes to it.
   */
  compacted(): void {}

  /**
   * Takes another store of the same history, as far or further, in the place of the one attached.
   * What lies between is read for all who watch, unless it is compacted there. The former store may
   * end once what is being read of it is read.
   */
  restored(history: History): void {
    assert(this.#staged === undefined, 'watch hub: a suspended write is finished first');
    this.#commits.release();
    const revision = history.currentRevision;
    // A wrong state may have been further; its watchers were ended.
    const isForward = revision >= this.#groups.revision || this.#streams.size === 0;
    assert(isForward, 'watch hub: the store went back');
    this.#history = history;
    this.#groups.jump(revision, this.#watchers());
  }

  /** Events handed to streams so far. */
  get eventsSent(): number {
    return this.#groups.eventsSent;
  }

  /** Counts streams and watchers; looks at every watcher. */
  counts(): WatchCounts {
    let watchers = 0;
    let slowWatchers = 0;
    for (const { state } of this.#watchers()) {
      watchers++;
      if (state === 'queued' || state === 'reading' || state === 'lagging') slowWatchers++;
    }
    let pendingEvents = 0;
    for (const stream of this.#streams) pendingEvents += stream.pendingEvents;
    return { streams: this.#streams.size, watchers, slowWatchers, pendingEvents };
  }

  /** Whether watchers wait to be read for and no pass is in flight. */
  get needsCatchUp(): boolean {
    return !this.#isReading && this.#groups.queue.size > 0;
  }

  /**
   * Runs one pass, or none when {@link needsCatchUp} is false. It ends at once when all it reads
   * is in memory, and is in flight until the promise resolves otherwise. Rejects when the store
   * cannot be read: the member must stop.
   */
  async catchUp(): Promise<void> {
    if (!this.needsCatchUp) return;
    this.#commits.release();
    this.#isReading = true;
    const spool = this.#responses?.spool?.();
    const release = spool?.retain();
    try {
      const bytesMax =
        this.#responses?.hasRoomFor(Infinity) === false ? SMALL_PASS_BYTES_MAX : PASS_BYTES_MAX;
      await new CatchUpPass(this.#groups, () => this.#store(), bytesMax, spool).run();
    } finally {
      release?.();
      this.#isReading = false;
    }
  }

  /** Resolves in a later turn, when the store's budget allows the next pass. */
  yieldTurn(): Promise<void> {
    return this.#store().yieldTurn();
  }

  #store(): History {
    return defined(this.#history, 'watch hub: used before the store is attached');
  }

  *#watchers(): Iterable<Watcher> {
    for (const stream of this.#streams) yield* stream.watchers;
  }

  checkInvariants(): void {
    this.#groups.checkInvariants(this.#watchers());
  }
}
