/** The Watch service: connects the stream of a client with a watch stream of the hub. */
import type { AuthStore, Identity } from '../../auth/index.ts';
import { CodedError } from '../../base/coded-error.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { isInMemory, type SpoolableMessage } from '../../base/spool.ts';
import { type BidiCall, RpcError, SpooledSender } from '../../grpc/index.ts';
import type { WatchHub, WatchStream } from '../../mvcc/index.ts';
import { type WatchCreateRequest, WatchRequest } from '../../pb/index.ts';
import type { WatchMeters } from '../meters/watch-meters.ts';
import type { Callers } from './callers.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';
import type { StreamAudit } from './open-calls.ts';
import { rpcFailure } from './rpc-errors.ts';

export interface WatchServiceOptions {
  /** Time between progress notifications for a watcher that wants them, while it has no events. */
  readonly watchProgressNotifyIntervalMs: number;
}

export interface WatchServicePorts {
  readonly hub: WatchHub;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly callers: Callers;
  /** The current users and roles: a snapshot of another member replaces the store. */
  readonly auth: () => AuthStore;
  readonly streams?: Pick<StreamAudit, 'watched'> | undefined;
  /** Starts to read history for watchers that are behind. */
  readonly catchUp: () => void;
  readonly meters: WatchMeters;
}

export function watchService(
  options: WatchServiceOptions,
  ports: WatchServicePorts,
): ServiceEntry[] {
  const handler = (call: BidiCall): void => new WatchCall(call, options, ports).serve();
  return [['/etcdserverpb.Watch/Watch', { kind: 'bidi', handler }]];
}

/**
 * The stream of one client. It goes on after the client's last request, for the sake of its
 * watchers.
 */
class WatchCall {
  readonly #call: BidiCall;
  readonly #ports: WatchServicePorts;
  readonly #stream: WatchStream;
  readonly #progress: Timer;
  /** A request whose answer has no room. It waits, and no further request is read. */
  #refused: WatchRequest | undefined;
  #isClosed = false;
  /** Created for the first spooled response. */
  #sender: SpooledSender | undefined;
  /** Set while the client has no room: tells the meters when it has. */
  #hasRoom: (() => void) | undefined;

  constructor(
    call: BidiCall,
    { watchProgressNotifyIntervalMs }: WatchServiceOptions,
    ports: WatchServicePorts,
  ) {
    const { hub, random, scheduler, meters } = ports;
    this.#call = call;
    this.#ports = ports;
    const sendMany = call.sendMany?.bind(call);
    this.#stream = hub.openStream({
      send: (response) => this.#sent(this.#send(response)),
      sendMany: sendMany && ((run) => this.#sent(sendMany(run))),
    });
    // Up to a tenth longer, so that streams which were opened together do not all report together.
    const jitterMs = random.below(Math.max(1, Math.floor(watchProgressNotifyIntervalMs / 10)));
    const periodMs = watchProgressNotifyIntervalMs + jitterMs;
    this.#progress = scheduler.every(periodMs, () =>
      meters.measured(meters.progressS, () => this.#stream.progressTick()),
    );
  }

  serve(): void {
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onDrain(() => this.#drained());
    this.#call.onCancel(() => this.#close());
  }

  #send(response: SpoolableMessage): boolean {
    if (this.#sender?.isBusy !== true && isInMemory(response)) return this.#call.send(response);
    this.#sender ??= new SpooledSender(this.#call, {
      whole: (message) => this.#call.send(message),
      idle: () => this.#drained(),
    });
    this.#sender.add(response);
    return false;
  }

  #sent(hasRoom: boolean): boolean {
    if (!hasRoom) this.#hasRoom ??= this.#ports.meters.filled();
    return hasRoom;
  }

  #close(): void {
    this.#isClosed = true;
    this.#progress.cancel();
    this.#stream.close();
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(WatchRequest, bytes, 'stream');
    if (request instanceof RpcError) {
      this.#call.fail(request);
      this.#close();
    } else {
      this.#offer(request);
    }
  }

  /**
   * Handles a request. For a new watcher it looks up the caller first; further requests wait for
   * that.
   */
  #offer(request: WatchRequest): void {
    const { createRequest } = request;
    if (createRequest === undefined) return this.#handle(request, undefined);
    let isKnown = false;
    let hasWaited = false;
    this.#ports.callers.find(this.#call, (identity) => {
      isKnown = true;
      if (this.#isClosed) return;
      this.#handle(request, refusalOf(createRequest, identity, this.#ports.auth()));
      if (hasWaited && this.#refused === undefined) this.#call.resume();
    });
    if (isKnown) return;
    hasWaited = true;
    this.#call.pause();
  }

  #handle(request: WatchRequest, refusal: string | undefined): void {
    const { meters } = this.#ports;
    const handle = (): boolean => this.#stream.handle(request, refusal);
    // An answer about progress is one to watchers, as those that come by themselves.
    const isAnswered = request.progressRequest === undefined;
    if (!(isAnswered ? meters.measured(meters.answersS, handle) : handle())) {
      this.#refused = request;
      this.#call.pause();
      return;
    }
    const { createRequest } = request;
    const { streams, catchUp } = this.#ports;
    if (createRequest !== undefined) streams?.watched(this.#call, createRequest, refusal);
    catchUp();
  }

  #drained(): void {
    if (this.#isClosed || this.#sender?.isBusy === true) return;
    this.#hasRoom?.();
    this.#hasRoom = undefined;
    this.#stream.drained();
    const refused = this.#refused;
    this.#refused = undefined;
    if (refused !== undefined) this.#offer(refused);
    if (this.#refused === undefined) this.#call.resume();
    this.#ports.catchUp();
  }
}

const FIRST_KEY = Uint8Array.of(0);

/**
 * The reason against a watcher for the caller, as grpc-go prints errors; undefined if it gets one.
 */
function refusalOf(
  { key, rangeEnd }: WatchCreateRequest,
  identity: Identity | CodedError<string>,
  auth: AuthStore,
): string | undefined {
  const range = { key: key.length === 0 ? FIRST_KEY : key, rangeEnd };
  const error =
    identity instanceof CodedError ? identity : auth.keyAccess(identity).refusalToRead(range);
  if (error === undefined) return undefined;
  const { code, message } = rpcFailure(error);
  return `rpc error: code = ${code} desc = ${message}`;
}
