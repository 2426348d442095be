/** Keeps the upstream watchers of one user open at a member that can serve them. */

import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { RpcError, type RpcFailure } from '../../grpc/index.ts';
import { WatchResponse, WatchService } from '../../pb/index.ts';
import { decoded } from '../api/decoded-request.ts';
import { failureOf } from '../api/rpc-errors.ts';
import { retain } from '../client/attempt.ts';
import { rejectionOf } from '../client/retry-rules.ts';
import { findMovable, findObstacle, isDenial, type Obstacle } from './resumption-check.ts';
import type { Metadata, Upstream } from './upstream.ts';
import type { UpstreamWatcher } from './upstream-watcher.ts';
import { WatchMultiplexer } from './watch-multiplexer.ts';

/** The pause before a failed call is opened again, or an obstacle is checked again. */
const RETRY_MS = 250;
/** The interval of progress requests while a watcher waits for a notification. */
const PROGRESS_MS = 100;
/** A member ends a stream about this long after it has redirected it, if it finds no leader. */
const LEADERLESS_MS_MAX = 4000;
/** How long watchers wait for a sick member rather than be cancelled by a healthy one. */
export const HOLD_MS_MAX = 30_000;

/**
 * - `live`: shared by watchers that are up to date.
 * - `history`: its watchers began at past revisions. A member sends their events in bulk, which
 *   would delay the events and progress notifications of any other watcher on the stream.
 * - `exclusive`: it takes no further watchers. A feed that has it to itself may pause it.
 */
export type StreamUse = 'live' | 'history' | 'exclusive';

export interface WatchStreamPorts {
  readonly upstream: Upstream;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Moves some of the stream's watchers, never all, to a new stream. */
  readonly split: (watchers: readonly UpstreamWatcher[], use: StreamUse) => void;
  /** Called when the last watcher has left, and the stream is closed. */
  readonly onEmpty: (stream: WatchStream) => void;
}

/**
 * - `following`: the call requires a leader and may be redirected, so a sick member ends it.
 * - `parked`: the member has done so, and the call was opened there again without those conditions.
 *   A member that recovers applies the missed writes and compactions at once, and only a watcher
 *   that is open by then gets the events. The stream follows again as soon as that loses nothing.
 */
type Placement =
  | { readonly state: 'following' }
  | {
      readonly state: 'parked';
      readonly endpoint: string | undefined;
      readonly leaderDueMs: number;
    };

const FOLLOWING: Placement = { state: 'following' };

export class WatchStream {
  readonly watchers: Set<UpstreamWatcher> = new Set();
  use: StreamUse;
  readonly credentials: Metadata;
  readonly #ports: WatchStreamPorts;
  #placement = FOLLOWING;
  /** Undefined between two calls. */
  #multiplexer: WatchMultiplexer | undefined = undefined;
  /** The call for which a move is being checked. */
  #checked: WatchMultiplexer | undefined = undefined;
  /** Since when a move would have cancelled a watcher. */
  #heldSinceMs: number | undefined = undefined;
  #reopenedMs = -Infinity;
  #isPaused = false;
  #retry: Timer | undefined = undefined;
  #progress: Timer | undefined = undefined;

  constructor(credentials: Metadata, use: StreamUse, ports: WatchStreamPorts) {
    this.use = use;
    this.credentials = credentials;
    this.#ports = ports;
    this.#open(FOLLOWING);
  }

  /** Whether it stays at a sick member, because the others would cancel or deny a watcher. */
  get isHeld(): boolean {
    return this.#heldSinceMs !== undefined;
  }

  get acceptsWatchers(): boolean {
    const isStarved = this.#multiplexer?.isProgressStarved === true;
    return this.use !== 'exclusive' && !this.isHeld && !isStarved;
  }

  add(watcher: UpstreamWatcher): void {
    this.watchers.add(watcher);
    this.#multiplexer?.create(watcher);
  }

  remove(watcher: UpstreamWatcher): void {
    if (!this.watchers.delete(watcher)) return;
    if (this.watchers.size > 0) return this.#multiplexer?.cancel(watcher);
    this.#closeCall();
    this.#progress?.cancel();
    this.#ports.onEmpty(this);
  }

  pause(): void {
    this.#isPaused = true;
    this.#multiplexer?.call.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#multiplexer?.call.resume();
  }

  /** Asks which revision the watchers have reached, until all that want to know have been notified. */
  requestProgress(): void {
    if (this.#progress !== undefined) return;
    if (!this.#isPaused) this.#multiplexer?.requestProgress();
    this.#progress = this.#ports.scheduler.after(PROGRESS_MS, () => {
      this.#progress = undefined;
      if ([...this.watchers].some(({ wantsProgress }) => wantsProgress)) this.requestProgress();
    });
  }

  #open(placement: Placement): void {
    this.#closeCall();
    this.#placement = placement;
    const options =
      placement.state === 'parked'
        ? { metadata: this.credentials, stayAt: placement.endpoint }
        : { metadata: { ...this.credentials, hasleader: 'true' }, isRepeatable: true };
    const multiplexer: WatchMultiplexer = new WatchMultiplexer(
      this.#ports.upstream.open(WatchService.methods.Watch.path, options, {
        onMessage: (bytes) => this.#receive(multiplexer, bytes),
        onAvoided: () => void this.#tryToMove(),
        onEnd: (failure) => this.#onEnd(multiplexer, failure),
      }),
    );
    this.#multiplexer = multiplexer;
    for (const watcher of this.watchers) multiplexer.create(watcher);
    if (this.#isPaused) multiplexer.call.pause();
  }

  #closeCall(): void {
    this.#retry?.cancel();
    this.#multiplexer?.call.cancel();
    this.#multiplexer = undefined;
    this.#heldSinceMs = undefined;
  }

  #receive(multiplexer: WatchMultiplexer, bytes: Uint8Array): void {
    const response = decoded(WatchResponse, retain(bytes), 'stream');
    if (response instanceof RpcError || !multiplexer.receive(response))
      this.#onEnd(multiplexer, undefined);
  }

  #onEnd({ call, isAccepted }: WatchMultiplexer, failure: RpcFailure | undefined): void {
    this.#closeCall();
    if (failure !== undefined && isDenial(failure)) {
      // The owners may open new watchers meanwhile, which must get another stream.
      this.use = 'exclusive';
      for (const { owner } of this.watchers) owner.onDenied(failure.message);
      return;
    }
    if (failure?.message.includes('larger than max') === true) this.#halve();
    const nowMs = this.#ports.clock.monotonicMs();
    const pauseMs = nowMs - this.#reopenedMs < RETRY_MS ? RETRY_MS : 0;
    this.#reopenedMs = nowMs + pauseMs;
    const rejection = rejectionOf(failure);
    const isMemberSick = rejection === 'redirect' || rejection === 'no-leader';
    if (!isMemberSick || this.#placement.state === 'parked')
      return this.#retryAfter(pauseMs, () => this.#open(FOLLOWING));
    // A member ends an open stream for lack of a leader only after it has waited for one itself.
    const leaderDueMs = nowMs + (isAccepted && rejection === 'no-leader' ? 0 : LEADERLESS_MS_MAX);
    this.#open({ state: 'parked', endpoint: call.endpoint, leaderDueMs });
    this.#retryAfter(pauseMs, () => void this.#tryToMove());
  }

  /**
   * A request or event that is too large fails every call that carries it, and the failure does not
   * name its watcher. Repeated halving leaves that watcher alone on a stream.
   */
  #halve(): void {
    this.use = 'exclusive';
    const half = [...this.watchers].slice(Math.ceil(this.watchers.size / 2));
    if (half.length > 0) this.#ports.split(half, 'exclusive');
  }

  #retryAfter(pauseMs: number, task: () => void): void {
    this.#retry?.cancel();
    this.#retry = this.#ports.scheduler.after(pauseMs, task);
  }

  /** Replaces the call by one at the healthiest member. Watchers that would be lost there stay. */
  async #tryToMove(): Promise<void> {
    const multiplexer = this.#multiplexer;
    if (multiplexer === undefined || multiplexer === this.#checked) return;
    this.#checked = multiplexer;
    const { upstream, split } = this.#ports;
    const obstacle = await findObstacle(upstream, this.watchers, this.credentials);
    const movable =
      obstacle === 'compacted' ? await findMovable(upstream, this.watchers, this.credentials) : [];
    if (multiplexer !== this.#multiplexer) return;
    this.#checked = undefined;
    const leaving = movable.filter((watcher) => this.watchers.has(watcher));
    if (obstacle === undefined || leaving.length === this.watchers.size || !this.#mayStay(obstacle))
      return this.#open(FOLLOWING);
    if (leaving.length > 0) split(leaving, this.use);
    const placement = this.#placement;
    if (placement.state === 'parked') {
      this.#retryAfter(RETRY_MS, () => void this.#tryToMove());
      if (obstacle === 'no-leader' && this.#ports.clock.monotonicMs() >= placement.leaderDueMs)
        for (const { owner } of this.watchers) owner.onLeaderLost(failureOf('SERVER_NO_LEADER'));
    } else if (obstacle === 'no-leader') {
      // The member may be frozen, and would then never report the loss of the leader.
      this.#onEnd(multiplexer, failureOf('SERVER_REDIRECTED'));
    } else {
      // If the advice to move is not repeated, the member has recovered.
      this.#retryAfter(LEADERLESS_MS_MAX, () => {
        this.#heldSinceMs = undefined;
      });
    }
  }

  #mayStay(obstacle: Obstacle): boolean {
    if (obstacle !== 'compacted' && obstacle !== 'denied') return true;
    const nowMs = this.#ports.clock.monotonicMs();
    return nowMs - (this.#heldSinceMs ??= nowMs) < HOLD_MS_MAX;
  }
}
