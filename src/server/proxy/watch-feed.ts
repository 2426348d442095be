/**
 * A feed is one upstream watcher shared by many client watchers, its followers.
 *
 * Updates are buffered until every follower has received them. When the buffer is full and all
 * followers are slow, the feed gets a stream of its own, and pauses it. As soon as one has caught
 * up, the slowest are evicted and continue on a separate feed.
 */
import { defined } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { RpcFailure } from '../../grpc/index.ts';
import type { WatchCreateRequest, WatchResponse } from '../../pb/index.ts';
import { UpstreamWatcher, type WatcherOwner } from './upstream-watcher.ts';
import type { StreamUse, WatchStream } from './watch-stream.ts';
import type { WatchStreams } from './watch-streams.ts';
import { boundedResponses, WatchUpdate } from './watch-update.ts';

/** High-water mark of a feed's buffer. An update that crosses it is kept, and pauses the stream. */
export const FEED_BYTES_MAX = 256 * 1024;
/** How long the watcher stays open while its stream is paused. */
const PAUSE_MS_MAX = 1000;

/** A watcher of a client, or of the proxy itself. */
export interface Follower {
  /** The feed that serves this watcher. Set by the feed. */
  feed: WatchFeed | undefined;
  /** Sequence number of the next update to deliver. Set by the feed. */
  at: number;
  /** The next revision that this watcher needs. Older events are skipped. */
  next: Revision;
  /** The call's metadata, including the auth token, for opening the upstream watcher. */
  readonly metadata: Readonly<Record<string, string>>;
  /** False on backpressure. The follower then calls {@link WatchFeed.serve} once it has drained. */
  isWritable(): boolean;
  /** Receives an update, and advances `next` past it. */
  onUpdate(update: WatchUpdate): void;
  /** The cluster cancelled the watch, for example because its revision was compacted. */
  cancelled(by: WatchResponse): void;
  /** The cluster denied the watch to this follower's user. */
  onDenied(reason: string): void;
  /** No member has a leader. No updates arrive until one has. */
  leaderLost(failure: RpcFailure): void;
}

export interface FeedPorts {
  readonly streams: WatchStreams;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Called with each update before it is delivered. */
  readonly onUpdate: (update: WatchUpdate, feed: WatchFeed) => void;
  /** Called when all buffered updates have been delivered to all followers. */
  readonly onDrained: (feed: WatchFeed) => void;
  /** Called when a follower needs another feed, as when it is too slow for this one. */
  readonly onEvicted: (follower: Follower) => void;
  /** Called when the last follower has left, and the feed is closed. */
  readonly onEmpty: (feed: WatchFeed) => void;
}

interface Entry {
  readonly update: WatchUpdate;
  /** The number of followers that have not received the update yet. */
  waiting: number;
}

export class WatchFeed implements WatcherOwner {
  readonly followers: Set<Follower> = new Set();
  readonly request: WatchCreateRequest;
  readonly #ports: FeedPorts;
  /** The revision after the last received update. */
  #next: Revision;
  /** Updates not yet delivered to every follower. Their sequence numbers are `[#start, #end)`. */
  readonly #buffer: Entry[] = [];
  #end = 0;
  #bytes = 0;
  readonly #watcher = new UpstreamWatcher(this);
  /** The follower whose credentials opened the upstream watcher. */
  #opener: Follower | undefined = undefined;
  #isPaused = false;
  /** Closes the watcher when the stream has been paused for too long. */
  #pauseTimer: Timer | undefined = undefined;

  /** Opens an upstream watcher for `request`, starting at revision `first.next`. */
  constructor(request: WatchCreateRequest, first: Follower, use: StreamUse, ports: FeedPorts) {
    this.request = request;
    this.#next = first.next;
    this.#ports = ports;
    this.#attach(first);
    this.#open(use);
  }

  get next(): Revision {
    return this.#next;
  }

  /** Whether a follower that needs `next` as its next revision can join without missing events. */
  canServeFrom(next: Revision): boolean {
    // A new follower has no reason to wait for a sick member.
    return next >= this.#next && this.#stream?.isHeld !== true;
  }

  add(follower: Follower): void {
    this.#attach(follower);
    this.#updateBackpressure();
  }

  remove(follower: Follower): void {
    if (!this.followers.has(follower)) return;
    this.#detach(follower);
    if (this.followers.size === 0) this.#close();
    else this.#updateBackpressure();
  }

  /** Delivers buffered updates to `follower` until it applies backpressure. */
  serve(follower: Follower): void {
    this.#deliver(follower);
    this.#updateBackpressure();
    this.#notifyIfDrained();
  }

  /** Asks the member which revision the watcher has reached. */
  requestProgress(): void {
    this.#watcher.wantsProgress = true;
    this.#stream?.requestProgress();
  }

  onResponses(responses: readonly WatchResponse[]): void {
    const isFragmented = this.request.fragment;
    for (const part of isFragmented ? [responses] : boundedResponses(responses))
      this.#publish(new WatchUpdate(part, isFragmented));
  }

  onCancelled(response: WatchResponse): void {
    const followers = [...this.followers];
    for (const follower of followers) this.#detach(follower);
    this.#close();
    for (const follower of followers) {
      // A follower that has joined late may need none of the compacted revisions.
      const isUnaffected =
        response.compactRevision > this.#next && follower.next > response.compactRevision;
      if (isUnaffected) this.#ports.onEvicted(follower);
      else follower.cancelled(response);
    }
  }

  /**
   * The cluster denied the watch to the user who opened it. Other users may still have permission,
   * so it is reopened with the next follower's credentials.
   */
  onDenied(reason: string): void {
    const opener = defined(this.#opener, 'a denied feed must have a follower that opened it');
    const isAttached = this.followers.has(opener);
    if (isAttached) this.#detach(opener);
    if (this.followers.size === 0) this.#close();
    else this.#open(this.#isPaused ? 'exclusive' : 'history');
    if (isAttached) opener.onDenied(reason);
  }

  onLeaderLost(failure: RpcFailure): void {
    for (const follower of this.followers) follower.leaderLost(failure);
  }

  /** Undefined after a long pause. */
  get #stream(): WatchStream | undefined {
    return this.#ports.streams.streamOf(this.#watcher);
  }

  get #start(): number {
    return this.#end - this.#buffer.length;
  }

  #attach(follower: Follower): void {
    follower.feed = this;
    follower.at = this.#end;
    this.followers.add(follower);
  }

  #detach(follower: Follower): void {
    for (const entry of this.#buffer.slice(follower.at - this.#start)) entry.waiting--;
    follower.feed = undefined;
    this.followers.delete(follower);
  }

  #open(use: StreamUse): void {
    const [opener] = this.followers;
    this.#opener = defined(opener, 'an open feed must have a follower');
    this.#ports.streams.add(this.#watcher, this.#opener.metadata, use);
    if (this.#isPaused) this.#stream?.pause();
  }

  #leaveStream(): void {
    this.#ports.streams.remove(this.#watcher);
  }

  #close(): void {
    this.#leaveStream();
    this.#pauseTimer?.cancel();
    this.#ports.onEmpty(this);
  }

  #publish(update: WatchUpdate): void {
    if (update.last + 1 < this.#next) return;
    this.#next = update.last + 1;
    this.#ports.onUpdate(update, this);
    this.#buffer.push({ update, waiting: this.followers.size });
    this.#end++;
    this.#bytes += update.bytes;
    for (const follower of this.followers) this.#deliver(follower);
    this.#updateBackpressure();
    this.#notifyIfDrained();
  }

  #deliver(follower: Follower): void {
    while (follower.at < this.#end && follower.isWritable()) {
      const entry = defined(
        this.#buffer[follower.at - this.#start],
        "a follower's next entry must be in the buffer",
      );
      follower.at++;
      entry.waiting--;
      follower.onUpdate(entry.update);
    }
  }

  /** Drops delivered updates, evicts slow followers, and pauses or resumes the upstream stream. */
  #updateBackpressure(): void {
    if (this.followers.size === 0) return;
    this.#trim();
    if (this.#bytes >= FEED_BYTES_MAX && this.#hasCaughtUpFollower) this.#evictSlowest();
    const isFull = this.#bytes >= FEED_BYTES_MAX;
    if (isFull === this.#isPaused) return;
    this.#isPaused = isFull;
    if (isFull) this.#pause();
    else this.#resume();
  }

  /**
   * Pauses the stream. The member keeps filling network buffers meanwhile, so after `PAUSE_MS_MAX`
   * the upstream watcher is closed. `#resume` reopens it.
   */
  #pause(): void {
    if (this.#stream?.watchers.size === 1) {
      this.#stream.use = 'exclusive';
      this.#stream.pause();
    } else {
      this.#open('exclusive');
    }
    this.#pauseTimer = this.#ports.scheduler.after(PAUSE_MS_MAX, () => this.#leaveStream());
  }

  #resume(): void {
    this.#pauseTimer?.cancel();
    if (this.#stream === undefined) this.#open('exclusive');
    else this.#stream.resume();
  }

  #notifyIfDrained(): void {
    if (this.#buffer.length === 0) this.#ports.onDrained(this);
  }

  #trim(): void {
    let count = 0;
    for (const { update, waiting } of this.#buffer) {
      if (waiting > 0) break;
      this.#bytes -= update.bytes;
      count++;
    }
    this.#buffer.splice(0, count);
  }

  /** Whether some follower has received every buffered update. */
  get #hasCaughtUpFollower(): boolean {
    return (this.#buffer.at(-1)?.waiting ?? 0) < this.followers.size;
  }

  #evictSlowest(): void {
    while (this.#bytes >= FEED_BYTES_MAX) {
      const slow = [...this.followers].filter(({ at }) => at === this.#start);
      for (const follower of slow) this.#detach(follower);
      this.#trim();
      for (const follower of slow) this.#ports.onEvicted(follower);
    }
  }
}
