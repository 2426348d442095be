/**
 * A client's connection to one member. What is sent arrives whole and in order, or the connection
 * is broken: then whatever waits for an answer will never get one.
 */

import { assert } from '../../../src/base/assert.ts';
import { joined, type MaybeChunked } from '../../../src/base/chunks.ts';
import type { Clock } from '../../../src/base/ports/clock.ts';
import type { RpcFailure, ServiceTable } from '../../../src/grpc/index.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../support/server/fake-calls.ts';
import type { Host, SimNetwork } from './sim-network.ts';

/** What a member offers to clients, for one life. */
export interface ServingMember {
  readonly table: ServiceTable;
  readonly connections: Set<ClientConnection>;
  /** A handler threw. */
  readonly onHandlerError: (error: unknown) => void;
}

/** A request to a unary method. */
export interface WireCall {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  /** The time from arrival to the deadline. Only the client cancels the call, like a late timer. */
  readonly deadlineMs?: number | undefined;
}

/** `lost`: the connection broke; what became of the call is not known. */
export type CallOutcome =
  | { readonly kind: 'answered'; readonly response: Uint8Array }
  | { readonly kind: 'failed'; readonly failure: RpcFailure }
  | { readonly kind: 'lost' }
  /** It never left: nobody was there. */
  | { readonly kind: 'refused' };

export interface StreamListener {
  readonly headers?: WireCall['headers'];
  message(bytes: Uint8Array): void;
  /** Called once, when nothing comes any more. */
  ended(failure: RpcFailure | undefined): void;
}

export interface ClientStream {
  send(bytes: Uint8Array): void;
  cancel(): void;
}

/** Longest time until an end of a broken connection finds that out. */
const BREAK_MS = 3000;
/** Messages of a stream that may be on their way to a client, at most. */
const STREAM_WINDOW_MAX = 6;

export class ClientConnection {
  readonly #network: SimNetwork;
  readonly #client: Host;
  readonly #server: Host;
  /** Undefined until the member has taken the connection. */
  #serving: ServingMember | undefined;
  #isBroken = false;
  /** Messages for the member, sent and arrived. */
  #sent = 0;
  #arrived = 0;
  readonly #waiting = new Set<(outcome: CallOutcome) => void>();
  readonly #streams = new Set<StreamListener>();
  readonly #served = new Set<FakeUnaryCall | FakeBidiCall>();

  constructor(network: SimNetwork, client: Host, server: Host) {
    this.#network = network;
    this.#client = client;
    this.#server = server;
  }

  get isBroken(): boolean {
    return this.#isBroken;
  }

  /**
   * Calls a unary method, or a server stream, whose messages are then concatenated. `done` is called
   * once. The return value gives the call up.
   */
  unary(
    { path, bytes, headers, deadlineMs }: WireCall,
    done: (outcome: CallOutcome) => void,
  ): () => void {
    let call: RemoteUnaryCall | RemoteBidiCall | undefined;
    const end = (outcome: CallOutcome): void => {
      if (this.#waiting.delete(end)) done(outcome);
    };
    this.#waiting.add(end);
    this.#toServer((serving) => {
      const method = serving.table.get(path);
      if (method?.kind === 'server-stream') {
        const stream = (call = this.#streamCall({ headers, ...collect(end) }));
        return this.#serve(stream, () => method.handler(stream, bytes));
      }
      call = new RemoteUnaryCall((outcome) => this.#toClient(() => end(outcome)), headers);
      if (deadlineMs !== undefined) call.setDeadline(this.#server.time, deadlineMs);
      this.#serve(call, () => {
        assert(method?.kind === 'unary', `${path} is a unary method`);
        method.handler(call as RemoteUnaryCall, bytes);
      });
    });
    return () => {
      end({ kind: 'lost' });
      this.#toServer(() => call?.cancel());
    };
  }

  /** Opens a stream. A server stream needs its `request`. */
  stream(path: string, listener: StreamListener, request?: Uint8Array): ClientStream {
    let call: RemoteBidiCall | undefined;
    this.#streams.add(listener);
    const ended = (failure: RpcFailure | undefined): void => {
      if (this.#streams.delete(listener)) listener.ended(failure);
    };
    this.#toServer((serving) => {
      call = this.#streamCall(
        { headers: listener.headers, message: (bytes) => listener.message(bytes), ended },
        () => this.#streams.has(listener),
      );
      this.#serve(call, () => {
        const method = serving.table.get(path);
        if (method?.kind === 'server-stream' && request !== undefined)
          return method.handler(call as RemoteBidiCall, request);
        assert(method?.kind === 'bidi', `${path} is a stream`);
        method.handler(call as RemoteBidiCall);
      });
    });
    return {
      send: (bytes) => this.#toServer(() => call?.receive(bytes)),
      cancel: () => {
        this.#streams.delete(listener);
        this.#toServer(() => call?.cancel());
      },
    };
  }

  /** The server's side of a stream. The client acknowledges each message while it `isReading`. */
  #streamCall(listener: StreamListener, isReading = (): boolean => true): RemoteBidiCall {
    const window = 1 + this.#network.random.below(STREAM_WINDOW_MAX);
    const call: RemoteBidiCall = new RemoteBidiCall(window, {
      headers: listener.headers,
      message: (bytes) => {
        this.#toClient(() => {
          if (!isReading()) return;
          listener.message(bytes);
          this.#toServer(() => call.take());
        });
      },
      ended: (failure) => this.#toClient(() => listener.ended(failure)),
    });
    return call;
  }

  /** The member ends: called at the server's end of the connection. */
  serverDied(): void {
    this.#served.clear();
    this.#isBroken = true;
    // The reset may be lost, too; then the client finds out by itself.
    this.#client.time.arrive(this.#network.random.upTo(BREAK_MS / 10), () => this.#clientBroken());
  }

  close(): void {
    this.#break();
  }

  #toServer(act: (serving: ServingMember) => void): void {
    if (this.#isBroken) {
      this.#client.time.defer(() => this.#clientBroken());
      return;
    }
    const number = ++this.#sent;
    const isSent = this.#network.stream(this.#client, this.#server, () => {
      if (this.#isBroken) return;
      // What came before went down with a process that had not taken it: this one knows of nothing.
      if (number !== ++this.#arrived) return this.#refuse();
      const serving = this.#taken();
      if (serving === undefined) this.#refuse();
      else act(serving);
    });
    if (!isSent) this.#break();
  }

  /** The member process that serves this connection: the one running when its first data came. */
  #taken(): ServingMember | undefined {
    this.#serving ??= this.#server.serving;
    this.#serving?.connections.add(this);
    return this.#serving;
  }

  #refuse(): void {
    this.#isBroken = true;
    const told = (): void => {
      for (const end of this.#waiting) end({ kind: 'refused' });
      this.#clientBroken();
    };
    this.#client.time.arrive(this.#network.random.upTo(BREAK_MS / 10), told);
  }

  #toClient(act: () => void): void {
    if (this.#isBroken) return;
    if (!this.#network.stream(this.#server, this.#client, act)) this.#break();
  }

  /** Both ends find out, each in its time. */
  #break(): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    const { random } = this.#network;
    this.#client.time.arrive(random.upTo(BREAK_MS), () => this.#clientBroken());
    this.#server.time.arrive(random.upTo(BREAK_MS), () => this.#serverBroken());
  }

  #clientBroken(): void {
    for (const end of this.#waiting) end({ kind: 'lost' });
    for (const listener of this.#streams) {
      this.#streams.delete(listener);
      listener.ended(undefined);
    }
  }

  #serverBroken(): void {
    this.#serving?.connections.delete(this);
    for (const call of this.#served) call.cancel();
    this.#served.clear();
  }

  #serve(call: FakeUnaryCall | FakeBidiCall, handle: () => void): void {
    this.#served.add(
      Object.assign(call, {
        peer: `${this.#client.name}:1`,
        clientCommonName: this.#client.commonName,
      }),
    );
    try {
      handle();
    } catch (error) {
      this.#serving?.onHandlerError(error);
    }
  }
}

function collect(done: (outcome: CallOutcome) => void): StreamListener {
  const messages: Uint8Array[] = [];
  return {
    message: (bytes) => void messages.push(bytes),
    ended: (failure) =>
      done(
        failure === undefined
          ? { kind: 'answered', response: joined(messages) }
          : { kind: 'failed', failure },
      ),
  };
}

class RemoteUnaryCall extends FakeUnaryCall {
  readonly #done: (outcome: CallOutcome) => void;

  constructor(done: (outcome: CallOutcome) => void, headers: WireCall['headers']) {
    super(headers);
    this.#done = done;
  }

  setDeadline(clock: Clock, afterMs: number): void {
    const atMs = clock.monotonicMs() + afterMs;
    const get = (): number => Math.max(0, Math.ceil(atMs - clock.monotonicMs()));
    Object.defineProperty(this, 'timeoutMs', { get });
  }

  override reply(answer: Uint8Array | readonly Uint8Array[]): void {
    if (this.isOver) return;
    super.reply(answer);
    this.#done({ kind: 'answered', response: this.response as Uint8Array });
  }

  override fail(failure: RpcFailure): void {
    if (this.isOver) return;
    super.fail(failure);
    this.#done({ kind: 'failed', failure });
  }
}

class RemoteBidiCall extends FakeBidiCall {
  readonly #listener: StreamListener;

  /** `window`: so many messages on their way are too many, until the client has got one of them. */
  constructor(window: number, listener: StreamListener) {
    super(listener.headers);
    this.sendMax = window;
    this.#listener = listener;
  }

  override send(message: MaybeChunked): boolean {
    if (this.isOver) return true;
    const hasRoom = super.send(message);
    this.#listener.message(joined(message));
    return hasRoom;
  }

  override end(): void {
    if (this.isOver) return;
    super.end();
    this.#listener.ended(undefined);
  }

  override fail(failure: RpcFailure): void {
    if (this.isOver) return;
    super.fail(failure);
    this.#listener.ended(failure);
  }
}
