/**
 * A feed is one upstream watcher shared by many client watchers, its followers.
 *
 * Updates are buffered until every follower has received them. When the buffer is full and all
 * followers are slow, the upstream stream is paused. As soon as one has caught up, the slowest are
 * evicted and continue on a separate feed.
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
import { findObstacle } from './resumption-check.ts';
import type { Upstream, UpstreamCall } from './upstream.ts';
import { boundedResponses, WatchUpdate, wholeRevisions } from './watch-update.ts';

/** High-water mark of a feed's buffer. An update that crosses it is kept, and pauses the stream. */
export const FEED_BYTES_MAX = 256 * 1024;
/** Wait between two attempts to open the watcher. */
const RETRY_MS = 250;
/** How long the watcher stays open while its stream is paused. */
const PAUSE_MS_MAX = 1000;
/** Minimum interval between progress requests. More frequent ones are dropped. */
const PROGRESS_MS = 100;
/** After this many members in a row have had no leader, the feed waits at one for its return. */
const LEADER_LOSSES_MAX = 2;
/** After a loss, a member that has not accepted the watcher by then counts as having no leader either. */
const ACCEPT_MS_MAX = 1000;

const NO_LEADER = failureOf('SERVER_NO_LEADER').message;
const DENIAL_CODES: ReadonlySet<RpcFailure['code']> = new Set([
  'Unauthenticated',
  'PermissionDenied',
  'InvalidArgument',
]);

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
  /** Two attempts in a row have found no leader. No updates arrive until one does. */
  leaderLost(failure: RpcFailure): void;
}

export interface FeedPorts {
  readonly upstream: Upstream;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Called with each update before it is delivered. */
  readonly onUpdate: (update: WatchUpdate, feed: WatchFeed) => void;
  /** Called when all buffered updates have been delivered to all followers. */
  readonly onDrained: (feed: WatchFeed) => void;
  /** Called when a follower was evicted for being too slow. */
  readonly onEvicted: (follower: Follower) => void;
  /** Called when the last follower has left, and the feed is closed. */
  readonly onEmpty: (feed: WatchFeed) => void;
}

interface Entry {
  readonly update: WatchUpdate;
  /** The number of followers that have not received the update yet. */
  waiting: number;
}

export class WatchFeed {
  readonly followers: Set<Follower> = new Set();
  readonly #request: WatchCreateRequest;
  readonly #ports: FeedPorts;
  /** The revision after the last received update. */
  #next: Revision;
  /** Updates not yet delivered to every follower. Their sequence numbers are `[#start, #end)`. */
  readonly #buffer: Entry[] = [];
  #end = 0;
  #bytes = 0;
  #call: UpstreamCall | undefined = undefined;
  /** The follower whose credentials opened the upstream watcher. */
  #opener: Follower | undefined = undefined;
  #isPaused = false;
  /** Closes the watcher when the stream has been paused for too long. */
  #pauseTimer: Timer | undefined = undefined;
  /** The fragments received so far of an incomplete revision. */
  #fragments: readonly WatchResponse[] = [];
  #retry: Timer | undefined = undefined;
  #progress: Timer | undefined = undefined;
  /** Streams that ended for lack of a leader, since a member with one last accepted the watcher. */
  #leaderLosses = 0;
  #leaderCheck: Timer | undefined = undefined;

  /** Opens an upstream watcher for `request`, starting at revision `first.next`. */
  constructor(request: WatchCreateRequest, first: Follower, ports: FeedPorts) {
    this.#request = request;
    this.#next = first.next;
    this.#ports = ports;
    this.#attach(first);
    this.#open();
  }

  get next(): Revision {
    return this.#next;
  }

  /** Whether a follower that needs `next` as its next revision can join without missing events. */
  canServeFrom(next: Revision): boolean {
    return next >= this.#next;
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
    if (this.#progress !== undefined) return;
    this.#progress = this.#ports.scheduler.after(PROGRESS_MS, () => {
      this.#progress = undefined;
    });
    const progressRequest = WatchProgressRequest.create();
    this.#call?.send(WatchRequest.encode(WatchRequest.create({ progressRequest })));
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

  /**
   * A member that finds its leader again applies the missed writes and compactions at once. Only a
   * watcher that is open by then gets those events, so it must not require a leader.
   */
  get #awaitsLeader(): boolean {
    return this.#leaderLosses >= LEADER_LOSSES_MAX;
  }

  #open(): void {
    const [opener] = this.followers;
    this.#opener = defined(opener, 'a feed without followers is closed');
    // Require a leader: a member without one would accept the watch but deliver no events.
    const metadata: Record<string, string> = { ...this.#opener.metadata, hasleader: 'true' };
    if (this.#awaitsLeader) delete metadata['hasleader'];
    this.#fragments = [];
    const call = this.#ports.upstream.open(
      WatchService.methods.Watch.path,
      { metadata },
      {
        onMessage: (bytes) => this.#receive(bytes),
        onEnd: (failure) => this.#onStreamEnd(failure),
      },
    );
    this.#call = call;
    // Without fragments a member may put a thousand revisions into one message.
    const flags = { progressNotify: true, fragment: true };
    const createRequest = { ...this.#request, ...flags, startRevision: this.#next };
    call.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
    if (this.#isPaused) call.pause();
    if (this.#awaitsLeader) this.#checkLeaderLater(call, metadata);
    else if (this.#leaderLosses > 0) this.#abandonIfSilent(call);
  }

  /** The first member may have lost its leader because this one is frozen. */
  #abandonIfSilent(call: UpstreamCall): void {
    this.#leaderCheck?.cancel();
    this.#leaderCheck = this.#ports.scheduler.after(ACCEPT_MS_MAX, () => {
      if (this.#call !== call || this.#leaderLosses === 0) return;
      call.cancel();
      this.#onStreamEnd(failureOf('SERVER_NO_LEADER'));
    });
  }

  /** Replaces `call` by one that requires a leader, as soon as that loses no event. */
  #checkLeaderLater(call: UpstreamCall, metadata: Follower['metadata']): void {
    const check = async (): Promise<void> => {
      const position = { key: this.#request.key, next: this.#next };
      const obstacle = await findObstacle(this.#ports.upstream, position, { metadata });
      if (this.#call !== call) return;
      if (obstacle === undefined) {
        this.#leaderLosses = 0;
        call.cancel();
        return this.#open();
      }
      this.#checkLeaderLater(call, metadata);
      // A quiet watcher gets past a compaction only by a progress notification.
      if (obstacle.message !== NO_LEADER) return this.requestProgress();
      for (const follower of this.followers) follower.leaderLost(obstacle);
    };
    this.#leaderCheck?.cancel();
    this.#leaderCheck = this.#ports.scheduler.after(RETRY_MS, () => void check());
  }

  #close(): void {
    this.#call?.cancel();
    this.#call = undefined;
    this.#retry?.cancel();
    this.#pauseTimer?.cancel();
    this.#progress?.cancel();
    this.#leaderCheck?.cancel();
    this.#ports.onEmpty(this);
  }

  #receive(bytes: Uint8Array): void {
    const response = decoded(WatchResponse, copyBytes(bytes), 'stream');
    if (response instanceof RpcError) {
      this.#call?.cancel();
      this.#onStreamEnd(response);
    } else if (response.canceled) {
      this.#onCancelled(response);
    } else if (response.created) {
      if (!this.#awaitsLeader) this.#leaderLosses = 0;
    } else {
      const [whole, rest] = wholeRevisions([...this.#fragments, response]);
      this.#fragments = rest;
      if (whole.length === 0) return;
      const isFragmented = this.#request.fragment;
      for (const part of isFragmented ? [whole] : boundedResponses(whole))
        this.#publish(new WatchUpdate(part, isFragmented));
    }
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
      const entry = defined(this.#buffer[follower.at - this.#start], 'what is waited for is kept');
      follower.at++;
      entry.waiting--;
      follower.onUpdate(entry.update);
    }
  }

  /** Drops delivered updates, evicts slow followers, and pauses or resumes the upstream stream. */
  #updateBackpressure(): void {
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
    this.#call?.pause();
    this.#pauseTimer = this.#ports.scheduler.after(PAUSE_MS_MAX, () => {
      this.#call?.cancel();
      this.#call = undefined;
      this.#retry?.cancel();
      this.#retry = undefined;
    });
  }

  #resume(): void {
    this.#pauseTimer?.cancel();
    if (this.#call !== undefined) this.#call.resume();
    else if (this.#retry === undefined) this.#open();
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

  #onCancelled(response: WatchResponse): void {
    const { compactRevision, created, cancelReason } = response;
    if (compactRevision === 0 && created) return this.#onDenied(cancelReason);
    for (const follower of this.followers) {
      this.remove(follower);
      follower.cancelled(response);
    }
  }

  /**
   * The cluster denied the watch to the user who opened it. Other users may still have permission,
   * so it is reopened with the next follower's credentials.
   */
  #onDenied(reason: string): void {
    const opener = defined(this.#opener, 'somebody has asked');
    const isAttached = this.followers.has(opener);
    if (isAttached) this.#detach(opener);
    this.#call?.cancel();
    if (this.followers.size === 0) this.#close();
    else this.#open();
    if (isAttached) opener.onDenied(reason);
  }

  #onStreamEnd(failure: RpcFailure | undefined): void {
    this.#call = undefined;
    if (failure !== undefined && DENIAL_CODES.has(failure.code))
      return this.#onDenied(failure.message);
    this.#retry = this.#ports.scheduler.after(RETRY_MS, () => {
      this.#retry = undefined;
      this.#open();
    });
    if (failure?.message !== NO_LEADER) return;
    this.#leaderLosses++;
    if (!this.#awaitsLeader) return;
    for (const follower of this.followers) follower.leaderLost(failure);
  }
}
