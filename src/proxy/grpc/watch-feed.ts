/**
 * A feed is one upstream watcher shared by many client watchers, its followers.
 *
 * Updates are buffered until every follower has received them. A feed whose buffer is full takes the
 * first of these steps that is possible:
 *
 * 1. It pauses its stream, if that delays only the slow clients.
 * 2. It requests a watcher on a new stream for the slow followers, and keeps buffering until a
 *    member has created it, or the memory for backlogs is used up.
 * 3. It evicts the slow followers, which then need tokens that are still valid.
 */
import { defined } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { RpcFailure } from '../../grpc/index.ts';
import type { BacklogMemory } from '../../mvcc/index.ts';
import type { WatchCreateRequest, WatchResponse } from '../../pb/index.ts';
import { FeedBuffer, type Reader } from './feed-buffer.ts';
import { Handover } from './handover.ts';
import { hasToken } from './upstream.ts';
import { type Opener, UpstreamWatcher, type WatcherOwner } from './upstream-watcher.ts';
import type { StreamUse, WatchStream } from './watch-stream.ts';
import type { WatchStreams } from './watch-streams.ts';
import { boundedResponses, WatchUpdate } from './watch-update.ts';

/** How long a watcher that needs no token stays open while its stream is paused. */
const PAUSE_MS_MAX = 1000;
/** The pause after a replacement was denied, before the next follower's token is tried. */
const DENIED_RETRY_MS = 1000;

/** A watcher of a client, or of the proxy itself. */
export interface Follower extends Reader, Opener {
  /** The feed that serves this watcher. Set by the feed. */
  feed: WatchFeed | undefined;
  /** The next revision that this watcher needs. Older events are skipped. */
  next: Revision;
  /** False on backpressure. The follower then calls {@link WatchFeed.serve} once it has drained. */
  isWritable(): boolean;
  /** Receives an update, and advances `next` past it. */
  onUpdate(update: WatchUpdate): void;
  /** The cluster cancelled the watch, for example because its revision was compacted. */
  cancelled(by: WatchResponse): void;
  /** The cluster denied the watch to this follower's user. */
  onDenied(reason: string): void;
  /** No member that can serve the watch has a leader. No updates arrive until one has. */
  leaderLost(failure: RpcFailure): void;
}

export interface FeedPorts {
  readonly streams: WatchStreams;
  readonly scheduler: Pick<Scheduler, 'after'>;
  readonly backlogs: BacklogMemory;
  /** Called with each update before it is delivered. */
  readonly onUpdate: (update: WatchUpdate, feed: WatchFeed) => void;
  /** Called when all buffered updates have been delivered to all followers. */
  readonly onDrained: (feed: WatchFeed) => void;
  /** Called with each new feed, also one that has taken over the slow followers of another. */
  readonly onOpen: (feed: WatchFeed) => void;
  /** Called when a follower needs another feed. */
  readonly onEvicted: (follower: Follower, use: StreamUse) => void;
  /** Called when the last follower has left, and the feed is closed. */
  readonly onEmpty: (feed: WatchFeed) => void;
}

export class WatchFeed implements WatcherOwner {
  readonly request: WatchCreateRequest;
  wantsProgress = false;
  readonly #ports: FeedPorts;
  readonly #buffer: FeedBuffer<Follower>;
  /** Has no current watcher after a long pause. */
  readonly #watchers: Handover<UpstreamWatcher>;
  /** The revision after the last received update. */
  #next: Revision;
  #pauseTimer: Timer | undefined = undefined;
  /** Set while no replacement is requested, because one was denied. */
  #deniedTimer: Timer | undefined = undefined;
  #denials = 0;

  /** Opens an upstream watcher for `request`, starting at revision `first.next`. */
  static open(
    request: WatchCreateRequest,
    first: Follower,
    use: StreamUse,
    ports: FeedPorts,
  ): void {
    const buffer = new FeedBuffer<Follower>(ports.backlogs);
    buffer.add(first);
    new WatchFeed(request, first.next, buffer, ports).#open(use);
  }

  private constructor(
    request: WatchCreateRequest,
    next: Revision,
    buffer: FeedBuffer<Follower>,
    ports: FeedPorts,
  ) {
    this.request = request;
    this.#next = next;
    this.#buffer = buffer;
    this.#ports = ports;
    this.#watchers = new Handover((watcher) => ports.streams.remove(watcher));
    for (const follower of buffer.readers) follower.feed = this;
    ports.onOpen(this);
  }

  get followers(): ReadonlySet<Follower> {
    return this.#buffer.readers;
  }

  get next(): Revision {
    return this.#next;
  }

  /** Whether a member has created its watcher, which then needs no token any more. */
  get isAccepted(): boolean {
    return this.#watchers.current?.createdAt !== undefined;
  }

  /** False if only events and periodic notifications advance it, but {@link requestProgress} does not. */
  get reportsProgress(): boolean {
    return this.#stream?.reportsProgress !== false;
  }

  /** Whether a follower that needs `next` as its next revision can join without missing events. */
  canServeFrom(next: Revision): boolean {
    const stream = this.#stream;
    // A new follower has no reason to wait for a sick member, or for a slow client.
    const isDelayed = !this.#buffer.isEmpty || stream?.isHeld === true || stream?.isPaused === true;
    return next >= this.#next && !isDelayed;
  }

  /** The follower's `next`, or a later revision up to which its keys are known to be unchanged. */
  resumeRevisionOf({ next }: Follower): Revision {
    return next < this.#next ? next : Math.max(next, this.#watchers.current?.next ?? 0);
  }

  add(follower: Follower): void {
    follower.feed = this;
    this.#buffer.add(follower);
  }

  remove(follower: Follower): void {
    if (!this.followers.has(follower)) return;
    this.#detach(follower);
    if (this.followers.size === 0) this.#close();
    else this.#updateBackpressure();
  }

  /** Delivers buffered updates to `follower` until it applies backpressure. */
  serve(follower: Follower): void {
    this.#buffer.deliver([follower]);
    this.#afterDelivery();
  }

  /** Asks the member which revision the watcher has reached. `isUrgent`: events wait for that. */
  requestProgress(isUrgent = false): void {
    this.wantsProgress = true;
    this.#stream?.requestProgress(isUrgent);
  }

  replace(watcher: UpstreamWatcher, opener: Opener = watcher.opener): UpstreamWatcher | undefined {
    if (this.#watchers.candidate !== undefined) return undefined;
    const candidate = watcher.successor(opener);
    this.#watchers.propose(candidate);
    return candidate;
  }

  onCreated(watcher: UpstreamWatcher): void {
    if (watcher !== this.#watchers.candidate) return;
    if (this.#buffer.isFull && this.#buffer.hasCaughtUpReader) {
      this.#watchers.release(watcher);
      const slow = this.#buffer.splitOffSlowest();
      const feed = new WatchFeed(this.request, this.#next, slow, this.#ports);
      watcher.owner = feed;
      feed.#watchers.propose(watcher);
      feed.#updateBackpressure();
    } else {
      this.#watchers.accept(watcher);
      this.#updateBackpressure();
    }
  }

  onResponses(responses: readonly WatchResponse[]): void {
    const isFragmented = this.request.fragment;
    for (const part of isFragmented ? [responses] : boundedResponses(responses))
      this.#publish(new WatchUpdate(part, isFragmented));
  }

  onCancelled(watcher: UpstreamWatcher, response: WatchResponse): void {
    if (watcher === this.#watchers.candidate) return this.#abandon(watcher);
    const followers = [...this.followers];
    if (response.compactRevision === 0)
      for (const follower of followers) follower.next = this.resumeRevisionOf(follower);
    for (const follower of followers) this.#detach(follower);
    this.#close();
    for (const follower of followers) {
      // A follower that has joined late may need none of the compacted revisions.
      const isUnaffected =
        response.compactRevision > this.#next && follower.next >= response.compactRevision;
      if (isUnaffected) this.#ports.onEvicted(follower, 'history');
      else follower.cancelled(response);
    }
  }

  /**
   * If the feed has no other watcher, the opener's watch fails. Other users may still have
   * permission, so the watcher is reopened with the next follower's credentials.
   */
  onDenied(watcher: UpstreamWatcher, reason: string): void {
    if (this.#watchers.candidate !== undefined) return this.#abandon(watcher);
    this.#watchers.drop(watcher);
    const opener = [...this.followers].find((follower) => follower === watcher.opener);
    if (opener !== undefined) this.#detach(opener);
    if (this.followers.size === 0) this.#close();
    else if (this.#buffer.isFull) this.#updateBackpressure();
    else this.#open('history');
    opener?.onDenied(reason);
  }

  onMoveDenied({ opener }: UpstreamWatcher): void {
    const others = [...this.followers].filter(({ client }) => client !== opener.client);
    this.#requestReplacement(others, 'history');
  }

  onLeaderLost(failure: RpcFailure): void {
    for (const follower of this.followers) follower.leaderLost(failure);
  }

  get #stream(): WatchStream | undefined {
    const { current } = this.#watchers;
    return current && this.#ports.streams.streamOf(current);
  }

  #detach(follower: Follower): void {
    follower.feed = undefined;
    this.#buffer.remove(follower);
  }

  #open(use: StreamUse): void {
    const [opener] = this.followers;
    const watcher = new UpstreamWatcher(this, defined(opener, 'an open feed must have a follower'));
    this.#watchers.propose(watcher);
    this.#ports.streams.add(watcher, use);
  }

  #requestReplacement(openers: readonly Opener[], use: StreamUse): void {
    const { current } = this.#watchers;
    const opener = openers[this.#denials % openers.length];
    if (current === undefined || opener === undefined || this.#deniedTimer !== undefined) return;
    const candidate = this.replace(current, opener);
    if (candidate !== undefined) this.#ports.streams.add(candidate, use);
  }

  #abandon(watcher: UpstreamWatcher): void {
    this.#watchers.drop(watcher);
    this.#denials++;
    this.#deniedTimer ??= this.#ports.scheduler.after(DENIED_RETRY_MS, () => {
      this.#deniedTimer = undefined;
      this.#updateBackpressure();
    });
  }

  #close(): void {
    this.#pauseTimer?.cancel();
    this.#deniedTimer?.cancel();
    this.#watchers.close();
    this.#ports.onEmpty(this);
  }

  #publish(update: WatchUpdate): void {
    if (update.last + 1 < this.#next || this.followers.size === 0) return;
    this.#next = update.last + 1;
    this.#ports.onUpdate(update, this);
    this.#buffer.push(update);
    this.#afterDelivery();
  }

  #afterDelivery(): void {
    this.#updateBackpressure();
    if (this.#buffer.isEmpty && this.followers.size > 0) this.#ports.onDrained(this);
  }

  #updateBackpressure(): void {
    if (this.followers.size === 0) return;
    const { isFull, hasCaughtUpReader } = this.#buffer;
    if (isFull && !hasCaughtUpReader && this.#tryToPause()) return;
    if (isFull && !this.#ports.backlogs.hasRoom) this.#evictSlowest();
    else if (isFull) this.#requestReplacement([...this.followers], 'exclusive');
    if (this.followers.size > 0) this.#resume();
  }

  /** The member keeps filling network buffers, so a watcher that can be reopened is closed later. */
  #tryToPause(): boolean {
    const { current } = this.#watchers;
    if (current === undefined) return true;
    if (this.#stream?.tryToPause(current) !== true) return false;
    if (!hasToken(current.opener.metadata))
      this.#pauseTimer ??= this.#ports.scheduler.after(PAUSE_MS_MAX, () => this.#watchers.close());
    return true;
  }

  #resume(): void {
    this.#pauseTimer?.cancel();
    this.#pauseTimer = undefined;
    const { current } = this.#watchers;
    if (current === undefined) this.#open('exclusive');
    else this.#stream?.resume(current);
  }

  #evictSlowest(): void {
    const slow = this.#buffer.splitOffSlowest();
    const followers = [...slow.readers];
    for (const follower of followers) slow.remove(follower);
    if (this.followers.size === 0) this.#close();
    for (const follower of followers) this.#ports.onEvicted(follower, 'exclusive');
  }
}
