/** The Watch service: connects each gRPC stream to a `WatchStream` of the `WatchHub`. */

import { AuthError, type AuthStore, type Identity, type KeyAccess } from '../../auth/index.ts';
import { CodedError } from '../../base/coded-error.ts';
import { observed } from '../../base/guarded.ts';
import type { Revision } from '../../base/ids.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { isInMemory, type SpoolableMessage } from '../../base/spool.ts';
import { type BidiCall, RpcError, type RpcFailure, SpooledSender } from '../../grpc/index.ts';
import {
  type ResumptionLimits,
  requestedKeys,
  type WatchHub,
  type WatchStream,
} from '../../mvcc/index.ts';
import type { ClientWatcher } from '../../pb/index.ts';
import { type WatchCreateRequest, WatchRequest } from '../../pb/index.ts';
import type { WatchMeters } from '../meters/watch-meters.ts';
import type { V2Protection } from '../runtime/state/v2-protection.ts';
import { type Callers, clientOf } from './callers.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';
import { type Limits } from './limits/limits.ts';
import { type StreamLimits } from './limits/stream-limits.ts';
import type { OpenCalls, OpenWatch, StreamAudit } from './open-calls.ts';
import { rpcFailure } from './rpc-errors.ts';
import type { ReviewedStream, WatchAccess } from './watch-access.ts';
import { denialReason, failureForRevocation } from './watch-denial.ts';

export interface WatchServiceOptions {
  /** Interval of progress notifications for an idle watcher with `progress_notify`. */
  readonly watchProgressNotifyIntervalMs: number;
}

export interface WatchServicePorts {
  readonly hub: WatchHub;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly callers: Callers;
  readonly access: WatchAccess;
  readonly limits: Pick<Limits, 'openStream'>;
  readonly v2Protection: Pick<V2Protection, 'restrictionFor'>;
  readonly calls: Pick<OpenCalls, 'setWatch'>;
  /** A function, because installing a snapshot replaces the auth store. */
  readonly auth: () => AuthStore;
  readonly streams?: Pick<StreamAudit, 'watched'> | undefined;
  /** Starts reading history for unsynced watchers. */
  readonly catchUp: () => void;
  readonly meters: WatchMeters;
  /** For an exception inside the hub, whose index of watchers all streams share. */
  readonly fatal: (error: unknown) => void;
}

const WATCH_PATH = '/etcdserverpb.Watch/Watch';

export function watchService(
  options: WatchServiceOptions,
  ports: WatchServicePorts,
): ServiceEntry[] {
  const handler = (call: BidiCall): void => new WatchCall(call, options, ports).serve();
  return [[WATCH_PATH, { kind: 'bidi', handler }]];
}

/** One Watch stream. It stays open after the client half-closes, to keep delivering events. */
class WatchCall implements OpenWatch, ReviewedStream {
  readonly #call: BidiCall;
  readonly #ports: WatchServicePorts;
  readonly #stream: WatchStream;
  readonly #limits: StreamLimits;
  readonly #progress: Timer;
  /** A request whose response is blocked by backpressure. No further request is read meanwhile. */
  #blocked: WatchRequest | undefined;
  /** A create request waits for its caller's identity or limits. No further request is read meanwhile. */
  #isAuthenticating = false;
  #isClosed = false;
  /** Once set, nothing more is sent, so that the client resumes from before the lost events. */
  #hasLostResponse = false;
  /** The user whose permissions the watchers need; empty if anonymous, undefined before the first. */
  #username: string | undefined;
  /** False if all watchers are from a time without auth, when a client sends no password. */
  #isIdentified = false;
  /** Created for the first spooled response. */
  #sender: SpooledSender | undefined;
  /** Set during backpressure. Called on drain, to record the wait in the metrics. */
  #recordDrain: (() => void) | undefined;

  constructor(
    call: BidiCall,
    { watchProgressNotifyIntervalMs }: WatchServiceOptions,
    ports: WatchServicePorts,
  ) {
    const { hub, random, scheduler, meters } = ports;
    this.#call = call;
    this.#ports = ports;
    const sendMany = call.sendMany?.bind(call);
    this.#limits = ports.limits.openStream(call, () => this.#resumePaused());
    this.#stream = hub.openStream({
      pace: this.#limits,
      onCompacted: () => this.#countWatchers(),
      send: this.#sink((response) => this.#send(response)),
      sendMany: sendMany && this.#sink(sendMany),
      restriction: ports.v2Protection.restrictionFor(() => this.#username ?? ''),
    });
    // Up to 10% jitter, so that streams opened together do not all send progress at once.
    const jitterMs = random.below(Math.max(1, Math.floor(watchProgressNotifyIntervalMs / 10)));
    const periodMs = watchProgressNotifyIntervalMs + jitterMs;
    this.#progress = scheduler.every(periodMs, () =>
      meters.measured(meters.progressS, () => this.#inHub(() => this.#stream.progressTick())),
    );
  }

  serve(): void {
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onDrain(() => this.#onDrain());
    this.#call.onCancel(() => this.#close());
    this.#ports.calls.setWatch(this.#call, this);
  }

  get watchers(): number {
    return this.#stream.size;
  }

  prepareResumption(limits: ResumptionLimits): boolean {
    const isSettled = this.watchers > 0 && this.#sender?.isBusy !== true;
    return isSettled && this.#stream.prepareResumption(limits);
  }

  sendLastProgress(): void {
    if (this.#sender?.isBusy !== true) this.#stream.sendLastProgress();
  }

  list(count: number, revision: Revision): ClientWatcher[] {
    const { watchers } = this.#stream;
    const unsynced = this.#stream.unsynced.union(this.#stream.paused);
    const listed = [...unsynced].sort((a, b) => a.next - b.next).slice(0, count);
    for (const watcher of watchers) {
      if (listed.length >= count) break;
      if (!unsynced.has(watcher)) listed.push(watcher);
    }
    return listed.map((watcher) => ({
      ...requestedKeys(watcher.options),
      lag: unsynced.has(watcher) ? Math.max(0, revision + 1 - watcher.next) : 0,
    }));
  }

  review(access: KeyAccess): Iterator<void> {
    this.#stream.hold();
    return this.#cancelDenied(access);
  }

  *#cancelDenied(access: KeyAccess): Generator<void> {
    const denied: bigint[] = [];
    let error: AuthError | undefined;
    let isTotal = true;
    for (const { id, options, state } of this.#stream.watchers) {
      if (state === 'compacted') continue;
      const found = access.readDenial(requestedKeys(options));
      if (found === undefined) isTotal = false;
      else denied.push(id);
      error ??= found;
      yield;
    }
    if (error !== undefined) {
      const denial = rpcFailure(error);
      const isAnonymous = !this.#isIdentified;
      const failure = failureForRevocation(this.#call, { denial, isAnonymous, isTotal });
      if (failure !== undefined && isAnonymous) yield* this.#stream.passCompaction();
      if (failure !== undefined) return this.#fail(failure);
      for (const id of denied)
        yield this.#inHub(() => this.#stream.revoke(id, denialReason(denial)));
    }
    this.#countWatchers();
    this.#inHub(() => this.#stream.release());
    this.#continue();
  }

  /** A name is kept while auth is disabled, so that the watchers can outlast that. */
  #noteUser({ username }: Identity): void {
    const { access, callers } = this.#ports;
    this.#isIdentified ||= username !== '';
    const name = username || (this.#username ?? callers.certificateUser(this.#call));
    if (name === this.#username) return;
    if (this.#username !== undefined) access.remove(this.#username, this);
    this.#username = name;
    access.add(name, this);
  }

  #send(response: SpoolableMessage): boolean {
    if (this.#sender?.isBusy !== true && isInMemory(response)) return this.#call.send(response);
    this.#sender ??= new SpooledSender(this.#call, {
      whole: (message) => this.#call.send(message),
      idle: () => this.#onDrain(),
    });
    this.#sender.add(response);
    return false;
  }

  /** The hub sends while an entry is applied, which a failure of this one stream must not interrupt. */
  #sink<Response>(send: (response: Response) => boolean): (response: Response) => boolean {
    return (response) => {
      if (this.#hasLostResponse) return false;
      try {
        if (send(response)) return true;
        this.#recordDrain ??= this.#ports.meters.filled();
      } catch (error) {
        this.#hasLostResponse = true;
        // A stream must not be closed from within its `send`.
        this.#ports.scheduler.defer(() => this.#call.handleError(error));
      }
      return false;
    };
  }

  #countWatchers(): void {
    this.#limits.count(this.#stream.activeSize);
  }

  #resumePaused(): boolean {
    this.#inHub(() => this.#stream.resumePaused());
    this.#ports.catchUp();
    return this.#stream.paused.size > 0;
  }

  #inHub<Result>(work: () => Result): Result {
    return observed(work, this.#ports.fatal);
  }

  #close(): void {
    this.#isClosed = true;
    this.#progress.cancel();
    this.#limits.close();
    if (this.#username !== undefined) this.#ports.access.remove(this.#username, this);
    this.#inHub(() => this.#stream.close());
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(WatchRequest, bytes, 'stream');
    if (request instanceof RpcError) this.#fail(request);
    else this.#dispatch(request);
  }

  #fail(failure: RpcFailure): void {
    this.#call.fail(failure);
    this.#close();
  }

  /**
   * Handles a request. A create request first authenticates the caller; if that is asynchronous,
   * the stream is paused to keep requests in order.
   */
  #dispatch(request: WatchRequest): void {
    const { createRequest } = request;
    if (createRequest === undefined) return this.#handle(request, undefined);
    this.#isAuthenticating = true;
    let isPaused = false;
    this.#admit(createRequest, (identity, excess) => {
      this.#isAuthenticating = false;
      if (this.#isClosed) return;
      // The token could not be checked. A client retries a stream, but not a cancelled watcher.
      if (identity instanceof CodedError && !(identity instanceof AuthError))
        return this.#fail({ ...rpcFailure(identity), code: 'Unavailable' });
      // Not while the stream is held, which would end its review. The request is then repeated.
      if (!(identity instanceof CodedError) && !this.#stream.isFull) this.#noteUser(identity);
      const denial = authorizeWatch(createRequest, identity, this.#ports.auth());
      this.#handle(request, denial ?? (excess && denialReason(excess)));
      if (isPaused && this.#blocked === undefined) this.#call.resume();
    });
    if (!this.#isAuthenticating) return;
    isPaused = true;
    this.#call.pause();
  }

  /** Finds the caller, and waits for its limits. A caller without permission uses up none. */
  #admit(
    create: WatchCreateRequest,
    done: (identity: Identity | CodedError<string>, excess?: RpcFailure) => void,
  ): void {
    const { callers, auth } = this.#ports;
    const call = this.#call;
    callers.find(call, (identity) => {
      if (identity instanceof CodedError || authorizeWatch(create, identity, auth()) !== undefined)
        return done(identity);
      let hasWaited = false;
      this.#limits.admit(clientOf(call, identity), create.key, (excess) => {
        // An identity is valid only until users or roles change.
        if (hasWaited && auth().staleness(identity) !== undefined) this.#admit(create, done);
        else done(identity, excess);
      });
      hasWaited = true;
    });
  }

  #handle(request: WatchRequest, denial: string | undefined): void {
    const { meters } = this.#ports;
    const handle = (): boolean => this.#inHub(() => this.#stream.handle(request, denial));
    // Only create and cancel are timed as control responses. A requested progress notification is
    // treated like a periodic one.
    const isControl = request.progressRequest === undefined;
    if (!(isControl ? meters.measured(meters.controlResponsesS, handle) : handle())) {
      this.#blocked = request;
      this.#call.pause();
      return;
    }
    this.#countWatchers();
    const { createRequest } = request;
    const { streams, catchUp } = this.#ports;
    if (createRequest !== undefined) streams?.watched(this.#call, createRequest, denial);
    catchUp();
  }

  #onDrain(): void {
    if (this.#isClosed || this.#sender?.isBusy === true) return;
    this.#recordDrain?.();
    this.#recordDrain = undefined;
    this.#inHub(() => this.#stream.drained());
    this.#continue();
  }

  /** The stream may no longer be full. */
  #continue(): void {
    if (this.#isClosed) return;
    const blocked = this.#blocked;
    this.#blocked = undefined;
    if (blocked !== undefined) this.#dispatch(blocked);
    if (this.#blocked === undefined && !this.#isAuthenticating) this.#call.resume();
    this.#ports.catchUp();
  }
}

const FIRST_KEY = Uint8Array.of(0);

/** The cancel reason if the caller may not watch these keys, formatted like a grpc-go error. */
function authorizeWatch(
  { key, rangeEnd }: WatchCreateRequest,
  identity: Identity | CodedError<string>,
  auth: AuthStore,
): string | undefined {
  const range = { key: key.length === 0 ? FIRST_KEY : key, rangeEnd };
  const error =
    identity instanceof CodedError ? identity : auth.keyAccess(identity).readDenial(range);
  return error === undefined ? undefined : denialReason(rpcFailure(error));
}
