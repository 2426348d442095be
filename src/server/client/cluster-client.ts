/** A gRPC client for another etcd cluster, with round-robin load balancing over its endpoints. */
import { copyBytes } from '../../base/bytes.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { Deadlines, RpcError } from '../../grpc/index.ts';
import { Connection, type ConnectionRules } from './connection.ts';
import { type Endpoint, parseEndpoint } from './endpoint.ts';
import {
  type CallEvents,
  type CallFailure,
  type CallOptions,
  type CallScope,
  RemoteCall,
} from './remote-call.ts';

export interface ClusterClientOptions extends ConnectionRules {
  /** The servers, at least one: `host:port`, `http://…`, `https://…`, `unix://…` or `unixs://…`. */
  readonly endpoints: readonly string[];
  /** The maximum size of a response message. */
  readonly messageBytesMax?: number;
}

export interface ClusterClientPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'defer' | 'every'>;
}

export interface UnaryOptions extends CallOptions {
  /** Marks the call as idempotent, so that it is retried on another endpoint after Unavailable. */
  readonly isRepeatable?: boolean;
}

const MESSAGE_BYTES_MAX = 2 ** 31 - 1;
/** The minimum interval between redials of failed endpoints while others are ready. */
const REDIAL_PAUSE_MS = 1000;
/** How long calls that require a leader avoid a member that has failed one as Unavailable. */
const AVOID_MS = 1000;

export class ClusterClient {
  readonly #rules: ConnectionRules;
  readonly #ports: ClusterClientPorts;
  readonly #scope: CallScope;
  #connections: readonly Connection[] = [];
  /** Connections to removed endpoints that may still have calls in flight. */
  #retired: readonly Connection[] = [];
  /** After this time, a new call redials failed endpoints even if others are ready. */
  #redialAtMs = 0;
  /** The round-robin position in `#connections`, modulo their count. */
  #nextIndex = 0;
  /** Calls that wait for a connection; they fail when every endpoint has failed. */
  readonly #waiting = new Set<RemoteCall>();
  /** When each connection last failed a call that required a leader. */
  readonly #leaderlessAtMs = new WeakMap<Connection, number>();

  /** Connects lazily, on the first call. Throws CLIENT_ENDPOINT for an invalid endpoint. */
  constructor(options: ClusterClientOptions, ports: ClusterClientPorts) {
    this.#rules = options;
    this.#ports = ports;
    this.#scope = {
      deadlines: new Deadlines(ports.clock, ports.scheduler),
      messageBytesMax: options.messageBytesMax ?? MESSAGE_BYTES_MAX,
    };
    this.useEndpoints(options.endpoints);
  }

  /** Replaces the endpoints without affecting calls in flight. Throws CLIENT_ENDPOINT. */
  useEndpoints(texts: readonly string[]): void {
    const endpoints = texts.map(parseEndpoint);
    const previous = new Map(this.#connections.map((one) => [one.endpoint.text, one]));
    this.#connections = endpoints.map((endpoint) => {
      const kept = previous.get(endpoint.text);
      previous.delete(endpoint.text);
      return kept ?? this.#connectionTo(endpoint);
    });
    for (const removed of previous.values()) removed.retire();
    this.#retired = [...this.#retired, ...previous.values()].filter((one) => one.isOpen);
    if (this.#waiting.size > 0) this.#dial();
  }

  /**
   * Makes a unary call. Rejects with `RpcError`. Retries on the next endpoint after REFUSED_STREAM
   * and, if the call is repeatable, after Unavailable.
   */
  async call(path: string, request: Uint8Array, options: UnaryOptions = {}): Promise<Uint8Array> {
    const { clock } = this.#ports;
    const startedMs = clock.monotonicMs();
    for (let triesLeft = this.#connections.length; ; triesLeft--) {
      const response = await this.#callOnce(
        path,
        request,
        withRemainingTimeout(options, startedMs, clock),
      );
      if (response instanceof Uint8Array) return response;
      if (triesLeft === 0 || !mayRepeat(response, options)) {
        throw new RpcError(response.code, response.message);
      }
    }
  }

  /**
   * Opens a streaming call. It fails with Unavailable if its connection is lost or no endpoint is
   * reachable.
   */
  open(path: string, options: CallOptions, events: CallEvents): RemoteCall {
    const call = new RemoteCall(path, options, events, this.#scope);
    const ready = this.#next(call);
    if (ready === undefined) {
      this.#waiting.add(call);
      this.#dial();
    } else {
      if (this.#ports.clock.monotonicMs() >= this.#redialAtMs) this.#dial();
      this.#begin(call, ready);
    }
    return call;
  }

  /** Fails all calls in flight. Later calls fail immediately. */
  close(): void {
    for (const connection of [...this.#connections, ...this.#retired]) connection.destroy();
    this.#connections = [];
    this.#dispatchWaiting();
  }

  #connectionTo(endpoint: Endpoint): Connection {
    const { scheduler } = this.#ports;
    return new Connection(endpoint, this.#rules, {
      scheduler,
      onDialled: () => this.#dispatchWaiting(),
    });
  }

  #dial(): void {
    this.#redialAtMs = this.#ports.clock.monotonicMs() + REDIAL_PAUSE_MS;
    for (const connection of this.#connections) connection.dial();
    if (!this.#isDialling) this.#ports.scheduler.defer(() => this.#dispatchWaiting());
  }

  get #isDialling(): boolean {
    return this.#connections.some((connection) => connection.isDialling);
  }

  /**
   * The next ready connection in round-robin order, if any. All calls share that order, so it alone
   * could send each retry back to a member without a leader.
   */
  #next({ requiresLeader }: RemoteCall): Connection | undefined {
    const { length } = this.#connections;
    let avoided: Connection | undefined;
    for (let tried = 0; tried < length; tried++) {
      const connection = this.#connections[this.#nextIndex++ % length];
      if (connection?.isReady !== true) continue;
      if (!requiresLeader) return connection;
      const atMs = this.#leaderlessAt(connection);
      if (atMs + AVOID_MS <= this.#ports.clock.monotonicMs()) return connection;
      if (avoided === undefined || atMs < this.#leaderlessAt(avoided)) avoided = connection;
    }
    return avoided;
  }

  #leaderlessAt(connection: Connection): number {
    return this.#leaderlessAtMs.get(connection) ?? -Infinity;
  }

  #begin(call: RemoteCall, connection: Connection): void {
    if (call.requiresLeader)
      call.onUnavailable = () =>
        this.#leaderlessAtMs.set(connection, this.#ports.clock.monotonicMs());
    connection.begin(call);
  }

  /** Starts the waiting calls, or fails them if no connection is ready or being dialled. */
  #dispatchWaiting(): void {
    for (const call of this.#waiting) {
      const ready = this.#next(call);
      if (ready === undefined && this.#isDialling) return;
      this.#waiting.delete(call);
      if (call.isEnded) continue;
      if (ready === undefined) call.fail(this.#dialFailure());
      else this.#begin(call, ready);
    }
  }

  #dialFailure(): CallFailure {
    const problems = this.#connections.map(({ problem }) => problem);
    const why =
      problems.length === 0
        ? 'no endpoints'
        : `connection error: desc = "transport: Error while dialing: ${problems.join('; ')}"`;
    return { code: 'Unavailable', message: why, progress: 'unreached' };
  }

  #callOnce(
    path: string,
    request: Uint8Array,
    options: CallOptions,
  ): Promise<Uint8Array | CallFailure> {
    return new Promise((resolve) => {
      let response: Uint8Array | undefined;
      const call = this.open(path, options, {
        onMessage: (message) => {
          response = copyBytes(message);
        },
        onEnd: (failure) => resolve(failure ?? response ?? NO_RESPONSE),
      });
      call.send(request);
      call.halfClose();
    });
  }
}

const NO_RESPONSE: CallFailure = {
  code: 'Internal',
  message: 'the server closed the stream without a response',
  progress: 'taken',
};

function mayRepeat({ code, progress }: CallFailure, { isRepeatable }: UnaryOptions): boolean {
  if (progress === 'taken') return isRepeatable === true && code === 'Unavailable';
  return progress === 'untaken';
}

/** The options for a retry: the timeout is reduced by the time already spent. */
function withRemainingTimeout(
  options: CallOptions,
  startedMs: number,
  clock: Pick<Clock, 'monotonicMs'>,
): CallOptions {
  if (options.timeoutMs === undefined) return options;
  const timeoutMs = options.timeoutMs - (clock.monotonicMs() - startedMs);
  return { ...options, timeoutMs: Math.max(0, timeoutMs) };
}
