/**
 * One watcher in the cluster that many watchers of clients follow.
 *
 * News is kept until every follower has it, up to a bound. At the bound the stream from the member
 * is paused while all followers are slow. As soon as one has heard everything, the slow ones that
 * hold the log up are dismissed, and go on with a feed of their own.
 */
import { defined } from '../../base/assert.ts';
import { copyBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { RpcError, type RpcFailure } from '../../grpc/index.ts';
import {
  type WatchCreateRequest,
  WatchProgressRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import { decoded } from '../api/decoded-request.ts';
import { failureOf } from '../api/rpc-errors.ts';
import type { Upstream, UpstreamCall } from './upstream.ts';
import { WatchUpdate, wholeRevisions } from './watch-update.ts';

/**
 * Bytes of events that may wait for followers. News that exceeds it is kept, but then the stream
 * from the member is paused.
 */
export const FEED_BYTES_MAX = 256 * 1024;
/** Wait between two attempts to open the watcher. */
const RETRY_MS = 250;
/** How long the watcher stays open while its stream is paused. */
const PAUSE_MS_MAX = 1000;
/** Requests for progress that follow one another sooner than this are sent once. */
const PROGRESS_MS = 100;

const NO_LEADER = failureOf('SERVER_NO_LEADER').message;
const REFUSALS: ReadonlySet<RpcFailure['code']> = new Set([
  'Unauthenticated',
  'PermissionDenied',
  'InvalidArgument',
]);

/** A watcher of a client, or of the proxy itself. */
export interface Follower {
  /** The feed that it follows; set by the feed. */
  feed: WatchFeed | undefined;
  /** Number of the next news of that feed that it gets; set by the feed. */
  at: number;
  /** The first revision that it has not heard of. It does not get older events. */
  next: Revision;
  /** Headers of its call, with the user's token; the feed's watcher is opened with them. */
  readonly metadata: Readonly<Record<string, string>>;
  /** When it returns false, the follower calls {@link WatchFeed.serve} once it has room. */
  hasRoom(): boolean;
  /** Takes news, and moves `next` behind it. */
  hear(news: WatchUpdate): void;
  /** The cluster has ended the watch, for example since its revision is compacted. */
  cancelled(by: WatchResponse): void;
  /** The cluster refuses the watch to this user now, for the given reason. */
  refused(reason: string): void;
  /** The member has lost its leader; there will be no news until there is one again. */
  leaderLost(failure: RpcFailure): void;
}

export interface FeedPorts {
  readonly upstream: Upstream;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Called with news before the followers get it. */
  readonly onNews: (news: WatchUpdate, feed: WatchFeed) => void;
  /** Called when all followers have heard everything. */
  readonly onQuiet: (feed: WatchFeed) => void;
  /** Called when a follower was too slow and has been dismissed. */
  readonly onLeftBehind: (follower: Follower) => void;
  /** Called when the last follower has left, and the feed is closed. */
  readonly onEmpty: (feed: WatchFeed) => void;
}

interface Entry {
  readonly news: WatchUpdate;
  /** Number of followers that have not heard it yet. */
  waiting: number;
}

export class WatchFeed {
  readonly followers: Set<Follower> = new Set();
  readonly #asks: WatchCreateRequest;
  readonly #ports: FeedPorts;
  /** The first revision that no news has covered yet. */
  #next: Revision;
  /** News that a follower still waits for. Its numbers are [#end - #log.length, #end). */
  readonly #log: Entry[] = [];
  #end = 0;
  #bytes = 0;
  #call: UpstreamCall | undefined = undefined;
  /** The follower whose user the watcher was opened for. */
  #opener: Follower | undefined = undefined;
  #isPaused = false;
  /** Closes the watcher when the stream has been paused for too long. */
  #patience: Timer | undefined = undefined;
  /** The beginning of a revision whose other events are yet to come. */
  #fragments: readonly WatchResponse[] = [];
  #retry: Timer | undefined = undefined;
  #progress: Timer | undefined = undefined;

  /** Watches what `asks` names, from the revision that `first` needs next. */
  constructor(asks: WatchCreateRequest, first: Follower, ports: FeedPorts) {
    this.#asks = asks;
    this.#next = first.next;
    this.#ports = ports;
    this.#enrol(first);
    this.#open();
  }

  get next(): Revision {
    return this.#next;
  }

  /** Whether a follower that needs `next` as its next revision can join without missing events. */
  reaches(next: Revision): boolean {
    return next >= this.#next;
  }

  add(follower: Follower): void {
    this.#enrol(follower);
    this.#pace();
  }

  remove(follower: Follower): void {
    if (!this.followers.has(follower)) return;
    this.#dismiss(follower);
    if (this.followers.size === 0) this.#close();
    else this.#pace();
  }

  /** Sends a follower the news that it has not heard, as long as it has room. */
  serve(follower: Follower): void {
    this.#tell(follower);
    this.#pace();
    this.#settle();
  }

  /** Asks the member which revision the watcher has reached. */
  askProgress(): void {
    if (this.#progress !== undefined) return;
    this.#progress = this.#ports.scheduler.after(PROGRESS_MS, () => {
      this.#progress = undefined;
    });
    const progressRequest = WatchProgressRequest.create();
    this.#call?.send(WatchRequest.encode(WatchRequest.create({ progressRequest })));
  }

  get #start(): number {
    return this.#end - this.#log.length;
  }

  #enrol(follower: Follower): void {
    follower.feed = this;
    follower.at = this.#end;
    this.followers.add(follower);
  }

  #dismiss(follower: Follower): void {
    for (const entry of this.#log.slice(follower.at - this.#start)) entry.waiting--;
    follower.feed = undefined;
    this.followers.delete(follower);
  }

  #open(): void {
    const [opener] = this.followers;
    this.#opener = defined(opener, 'a feed without followers is closed');
    // Makes a member without a leader refuse the watch, as it would hear of nothing.
    const metadata = { ...this.#opener.metadata, hasleader: 'true' };
    this.#fragments = [];
    const call = this.#ports.upstream.open(
      WatchService.methods.Watch.path,
      { metadata },
      { onMessage: (bytes) => this.#receive(bytes), onEnd: (failure) => this.#lost(failure) },
    );
    this.#call = call;
    // Without fragments a member may put a thousand revisions into one message.
    const how = { progressNotify: true, fragment: true };
    const createRequest = { ...this.#asks, ...how, startRevision: this.#next };
    call.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
    if (this.#isPaused) call.pause();
  }

  #close(): void {
    this.#call?.cancel();
    this.#call = undefined;
    this.#retry?.cancel();
    this.#patience?.cancel();
    this.#progress?.cancel();
    this.#ports.onEmpty(this);
  }

  #receive(bytes: Uint8Array): void {
    const response = decoded(WatchResponse, copyBytes(bytes), 'stream');
    if (response instanceof RpcError) {
      this.#call?.cancel();
      this.#lost(response);
    } else if (response.canceled) {
      this.#cancelled(response);
    } else if (!response.created) {
      const [whole, rest] = wholeRevisions([...this.#fragments, response]);
      this.#fragments = rest;
      if (whole.length > 0) this.#publish(new WatchUpdate(whole, this.#asks.fragment));
    }
  }

  #publish(news: WatchUpdate): void {
    if (news.last + 1 < this.#next) return;
    this.#next = news.last + 1;
    this.#ports.onNews(news, this);
    this.#log.push({ news, waiting: this.followers.size });
    this.#end++;
    this.#bytes += news.bytes;
    for (const follower of this.followers) this.#tell(follower);
    this.#pace();
    this.#settle();
  }

  #tell(follower: Follower): void {
    while (follower.at < this.#end && follower.hasRoom()) {
      const entry = defined(this.#log[follower.at - this.#start], 'what is waited for is kept');
      follower.at++;
      entry.waiting--;
      follower.hear(entry.news);
    }
  }

  /** Drops news that every follower has heard, and pauses the stream when the rest is too much. */
  #pace(): void {
    this.#trim();
    if (this.#bytes >= FEED_BYTES_MAX && this.#isAwaited) this.#leaveBehind();
    const isFull = this.#bytes >= FEED_BYTES_MAX;
    if (isFull === this.#isPaused) return;
    this.#isPaused = isFull;
    if (isFull) this.#holdBack();
    else this.#goOn();
  }

  /**
   * Pauses the stream. What the member sends meanwhile fills buffers on the way, so after a while
   * the watcher is closed, to be opened again later.
   */
  #holdBack(): void {
    this.#call?.pause();
    this.#patience = this.#ports.scheduler.after(PAUSE_MS_MAX, () => {
      this.#call?.cancel();
      this.#call = undefined;
      this.#retry?.cancel();
      this.#retry = undefined;
    });
  }

  #goOn(): void {
    this.#patience?.cancel();
    if (this.#call !== undefined) this.#call.resume();
    else if (this.#retry === undefined) this.#open();
  }

  #settle(): void {
    if (this.#log.length === 0) this.#ports.onQuiet(this);
  }

  #trim(): void {
    let count = 0;
    for (const { news, waiting } of this.#log) {
      if (waiting > 0) break;
      this.#bytes -= news.bytes;
      count++;
    }
    this.#log.splice(0, count);
  }

  /** Whether a follower has heard everything and waits for more. */
  get #isAwaited(): boolean {
    return (this.#log.at(-1)?.waiting ?? 0) < this.followers.size;
  }

  #leaveBehind(): void {
    while (this.#bytes >= FEED_BYTES_MAX) {
      const slow = [...this.followers].filter(({ at }) => at === this.#start);
      for (const follower of slow) this.#dismiss(follower);
      this.#trim();
      for (const follower of slow) this.#ports.onLeftBehind(follower);
    }
  }

  #cancelled(response: WatchResponse): void {
    const { compactRevision, created, cancelReason } = response;
    if (compactRevision === 0 && created) return this.#refused(cancelReason);
    for (const follower of this.followers) {
      this.remove(follower);
      follower.cancelled(response);
    }
  }

  /**
   * The cluster refuses the watch to the user it was opened for. Others may still be allowed, so it
   * is opened again for the next follower.
   */
  #refused(reason: string): void {
    const opener = defined(this.#opener, 'somebody has asked');
    const isHere = this.followers.has(opener);
    if (isHere) this.#dismiss(opener);
    this.#call?.cancel();
    if (this.followers.size === 0) this.#close();
    else this.#open();
    if (isHere) opener.refused(reason);
  }

  #lost(failure: RpcFailure | undefined): void {
    this.#call = undefined;
    if (failure !== undefined && REFUSALS.has(failure.code)) return this.#refused(failure.message);
    this.#retry = this.#ports.scheduler.after(RETRY_MS, () => {
      this.#retry = undefined;
      this.#open();
    });
    if (failure?.message !== NO_LEADER) return;
    for (const follower of this.followers) follower.leaderLost(failure);
  }
}
