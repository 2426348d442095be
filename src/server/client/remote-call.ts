/**
 * The client side of one gRPC call, unary or streaming. It keeps the messages that it has sent until
 * the first one arrives, so that another attempt can send them again.
 */
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-text.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { type Deadlines, type Expiring, framedMessage, timeoutText } from '../../grpc/index.ts';
import { Attempt, type CallEvents, type Route } from './attempt.ts';
import type { Balancer, RoutedCall } from './balancer.ts';
import { type CallFailure, retryPauseMs } from './retry-rules.ts';
import type { Subchannel } from './subchannel.ts';

export interface CallOptions {
  /** Additional request metadata, with lower-case keys. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Includes the wait for a connection, and all attempts. By default there is no timeout. */
  readonly timeoutMs?: number;
  /** The call is idempotent, so an attempt that may have taken effect can be repeated too. */
  readonly isRepeatable?: boolean;
  /** The call goes to this endpoint if it is connected, however unhealthy, and is not redirected. */
  readonly stayAt?: string | undefined;
}

/** The parts that all calls of a client share. */
export interface CallScope {
  readonly balancer: Balancer;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after'>;
  readonly deadlines: Deadlines;
  /** The largest message that servers may send, in bytes. */
  readonly messageBytesMax: number;
}

/** A stream that sends more than this before its first response is not repeated. */
const REPLAY_BYTES_MAX = 1024 * 1024;
/** Members redirect only calls with this metadata, which etcd's Go client sends. */
const API_VERSION = '3.7';

const CANCELLED: CallFailure = { code: 'Canceled', message: 'context canceled', progress: 'taken' };

export class RemoteCall implements Expiring, RoutedCall, CallEvents {
  deadlineMs = 0;
  deadlineSlot = -1;
  deadlineNext: Expiring | undefined = undefined;
  deadlinePrevious: Expiring | undefined = undefined;
  subchannel: Subchannel | undefined = undefined;
  bytes = 0;

  readonly #path: string;
  readonly #options: CallOptions;
  readonly #events: CallEvents;
  readonly #scope: CallScope;
  /** Undefined while the call waits for a connection, or for its next attempt. */
  #attempt: Attempt | undefined = undefined;
  #attempts = 0;
  #moves = 0;
  #retry: Timer | undefined = undefined;
  /** All messages so far. Undefined once the call is committed to its current attempt. */
  #frames: Uint8Array[] | undefined = [];
  #isUnary = false;
  #needsDrain = false;
  #isHalfClosed = false;
  #isPaused = false;
  #isEnded = false;

  constructor(path: string, options: CallOptions, events: CallEvents, scope: CallScope) {
    this.#path = path;
    this.#options = options;
    this.#events = events;
    this.#scope = scope;
    if (options.timeoutMs !== undefined) scope.deadlines.add(this, options.timeoutMs);
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** The endpoint of the latest attempt. */
  get endpoint(): string | undefined {
    return this.subchannel?.endpoint.text;
  }

  /** Whether the call is open at a member that is not frozen. A proxy is no member. */
  get isAtLiveMember(): boolean {
    return this.#attempt?.isAtLiveMember === true;
  }

  get stayAt(): string | undefined {
    return this.#options.stayAt;
  }

  /**
   * Sends a copy of the message. Returns false to signal backpressure: wait for `onDrain` then,
   * since the send buffer is unbounded.
   */
  send(message: Uint8Array): boolean {
    assert(!this.#isHalfClosed, 'a message must not be sent after halfClose');
    if (this.#isEnded) return true;
    const frame = framedMessage(0, message);
    if (this.#attempt !== undefined && this.bytes > REPLAY_BYTES_MAX) this.#frames = undefined;
    this.#frames?.push(frame);
    this.bytes += frame.length;
    const isWritable = this.#attempt?.write(frame) ?? false;
    this.#needsDrain ||= !isWritable;
    return isWritable;
  }

  /** Sends the request of a unary call. If that is repeatable, it stays so until its status arrives. */
  sendOnly(request: Uint8Array): void {
    this.#isUnary = true;
    this.send(request);
    this.halfClose();
  }

  /** Tells the server that no more messages will come. */
  halfClose(): void {
    if (this.#isHalfClosed) return;
    this.#isHalfClosed = true;
    this.#attempt?.halfClose();
  }

  /** Suspends `onMessage`. Once the buffers are full, flow control blocks the server. */
  pause(): void {
    this.#isPaused = true;
    this.#attempt?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#attempt?.resume();
  }

  /** Resets the stream with CANCEL. No further events are emitted, not even `onEnd`. */
  cancel(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#frames = undefined;
    this.#retry?.cancel();
    this.#scope.deadlines.remove(this);
    this.#scope.balancer.forget(this);
    this.#attempt?.cancel();
    this.#attempt = undefined;
  }

  /** Fails the call as cancelled, except that a write in flight still gets its attempt's outcome. */
  withdraw(): void {
    if (this.#attempt === undefined || this.#options.isRepeatable === true) this.fail(CANCELLED);
    else this.#frames = undefined;
  }

  fail(failure: CallFailure): void {
    this.#finish(failure);
  }

  onDeadline(): void {
    const isWaiting = this.#attempt === undefined;
    const cause = isWaiting ? this.#scope.balancer.outage : undefined;
    this.fail({
      code: 'DeadlineExceeded',
      message: `context deadline exceeded${cause === undefined ? '' : `: ${cause}`}`,
      progress: isWaiting ? 'unreached' : 'taken',
    });
  }

  begin(route: Route): void {
    const { balancer, clock, messageBytesMax } = this.#scope;
    const metadata: Record<string, string> = { ...this.#options.metadata };
    if (balancer.followsRedirects && this.stayAt === undefined)
      metadata['client-api-version'] = API_VERSION;
    if (this.#options.timeoutMs !== undefined) {
      const leftMs = this.deadlineMs - clock.monotonicMs();
      // `onDeadline` is about to be called.
      if (leftMs <= 0) return;
      metadata['grpc-timeout'] = timeoutText(leftMs);
    }
    this.subchannel = route.subchannel;
    this.#attempts++;
    try {
      this.#attempt = new Attempt(route, { path: this.#path, metadata, messageBytesMax }, this);
    } catch (error) {
      const message = `failed to send the request headers: ${messageOf(error)}`;
      return queueMicrotask(() => this.fail({ code: 'Internal', message, progress: 'untaken' }));
    }
    this.#replay(this.#attempt);
  }

  onMessage(message: Uint8Array): void {
    if (!this.#isUnary || this.#options.isRepeatable !== true) this.#frames = undefined;
    this.#events.onMessage(message);
  }

  onDrain(): void {
    this.#needsDrain = false;
    this.#events.onDrain?.();
  }

  onAvoided(): void {
    const { balancer } = this.#scope;
    // The limit is for a read so heavy that it silences each member that it reaches.
    const mayMove = this.#options.isRepeatable === true && this.#moves < balancer.size;
    if (!mayMove || this.#frames === undefined) return this.#events.onAvoided?.();
    this.#moves++;
    this.#attempt?.cancel();
    this.#attempt = undefined;
    balancer.route(this);
  }

  onLeaderless(): void {
    this.#events.onLeaderless?.();
  }

  onEnd(failure: CallFailure | undefined): void {
    this.#attempt = undefined;
    if (failure === undefined) return this.#finish(undefined);
    const { balancer, clock, scheduler } = this.#scope;
    // grpc-go resets a stream at its deadline, which can arrive before the timer here fires.
    const hasExpired =
      this.#options.timeoutMs !== undefined && clock.monotonicMs() >= this.deadlineMs;
    if (failure.code === 'Canceled' && hasExpired)
      return this.#finish({
        ...failure,
        code: 'DeadlineExceeded',
        message: 'context deadline exceeded',
      });
    const { isRepeatable = false } = this.#options;
    const state = { isRepeatable, attempts: this.#attempts, endpoints: balancer.size };
    const pauseMs = this.#frames && retryPauseMs(failure, state);
    balancer.noteFailure(this, failure);
    if (pauseMs === undefined) this.#finish(failure);
    else if (pauseMs === 0) balancer.route(this);
    else this.#retry = scheduler.after(pauseMs, () => balancer.route(this));
  }

  #replay(attempt: Attempt): void {
    let isWritable = true;
    for (const frame of this.#frames ?? []) isWritable = attempt.write(frame);
    if (this.#isPaused) attempt.pause();
    if (this.#isHalfClosed) attempt.halfClose();
    else if (this.#needsDrain && isWritable) this.onDrain();
  }

  #finish(failure: CallFailure | undefined): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#events.onEnd(failure);
  }
}
