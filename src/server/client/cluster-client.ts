/** A gRPC client of another etcd cluster, whose calls go to the servers of the cluster in turn. */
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
  /** The largest answer that is taken, in bytes. */
  readonly messageBytesMax?: number;
}

export interface ClusterClientPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after' | 'defer' | 'every'>;
}

export interface UnaryOptions extends CallOptions {
  /** Whether the call may run twice: then another server is asked when the first one is lost. */
  readonly isRepeatable?: boolean;
}

const MESSAGE_BYTES_MAX = 2 ** 31 - 1;
/** How long servers that are lost are left alone, while others are ready. */
const REDIAL_PAUSE_MS = 1000;

export class ClusterClient {
  readonly #rules: ConnectionRules;
  readonly #ports: ClusterClientPorts;
  readonly #scope: CallScope;
  #connections: readonly Connection[] = [];
  /** Connections to endpoints that are no longer wanted, whose calls still go on. */
  #retired: readonly Connection[] = [];
  /** From when on a new call also dials the servers that are lost, though others are ready. */
  #redialAtMs = 0;
  /** Whose turn it is: the number of a connection, modulo their count. */
  #turn = 0;
  /** Calls that wait for a connection; they fail when every endpoint has failed. */
  readonly #waiting = new Set<RemoteCall>();

  /** Connects with the first call. Throws CLIENT_ENDPOINT for an endpoint that is none. */
  constructor(options: ClusterClientOptions, ports: ClusterClientPorts) {
    this.#rules = options;
    this.#ports = ports;
    this.#scope = {
      deadlines: new Deadlines(ports.clock, ports.scheduler),
      messageBytesMax: options.messageBytesMax ?? MESSAGE_BYTES_MAX,
    };
    this.useEndpoints(options.endpoints);
  }

  /** Sends new calls to these endpoints; others go on where they are. Throws CLIENT_ENDPOINT. */
  useEndpoints(texts: readonly string[]): void {
    const endpoints = texts.map(parseEndpoint);
    const former = new Map(this.#connections.map((one) => [one.endpoint.text, one]));
    this.#connections = endpoints.map((endpoint) => {
      const kept = former.get(endpoint.text);
      former.delete(endpoint.text);
      return kept ?? this.#connectionTo(endpoint);
    });
    for (const unwanted of former.values()) unwanted.retire();
    this.#retired = [...this.#retired, ...former.values()].filter((one) => one.isOpen);
    if (this.#waiting.size > 0) this.#dial();
  }

  /**
   * Makes a call with one request and one answer. Rejects with `RpcError`. Another server is asked
   * when the first has not begun with the call, and, if it is repeatable, when that server is lost.
   */
  async call(path: string, request: Uint8Array, options: UnaryOptions = {}): Promise<Uint8Array> {
    const { clock } = this.#ports;
    const startedMs = clock.monotonicMs();
    for (let triesLeft = this.#connections.length; ; triesLeft--) {
      const answer = await this.#once(path, request, remaining(options, startedMs, clock));
      if (answer instanceof Uint8Array) return answer;
      if (triesLeft === 0 || !mayRepeat(answer, options)) {
        throw new RpcError(answer.code, answer.message);
      }
    }
  }

  /**
   * Begins a call with any number of messages both ways. It ends as Unavailable when its server is
   * lost, or when none can be reached.
   */
  open(path: string, options: CallOptions, events: CallEvents): RemoteCall {
    const call = new RemoteCall(path, options, events, this.#scope);
    const ready = this.#next();
    if (ready === undefined) {
      this.#waiting.add(call);
      this.#dial();
    } else {
      if (this.#ports.clock.monotonicMs() >= this.#redialAtMs) this.#dial();
      ready.begin(call);
    }
    return call;
  }

  /** Ends all calls; later ones fail at once. */
  close(): void {
    for (const connection of [...this.#connections, ...this.#retired]) connection.destroy();
    this.#connections = [];
    this.#settle();
  }

  #connectionTo(endpoint: Endpoint): Connection {
    const { scheduler } = this.#ports;
    return new Connection(endpoint, this.#rules, { scheduler, onDialled: () => this.#settle() });
  }

  #dial(): void {
    this.#redialAtMs = this.#ports.clock.monotonicMs() + REDIAL_PAUSE_MS;
    for (const connection of this.#connections) connection.dial();
    if (!this.#isDialling) this.#ports.scheduler.defer(() => this.#settle());
  }

  get #isDialling(): boolean {
    return this.#connections.some((connection) => connection.isDialling);
  }

  /** The connection whose turn it is, of those that are ready; undefined if none is. */
  #next(): Connection | undefined {
    const { length } = this.#connections;
    for (let tried = 0; tried < length; tried++) {
      const connection = this.#connections[this.#turn++ % length];
      if (connection?.isReady === true) return connection;
    }
    return undefined;
  }

  /** Begins the calls that wait, or ends them when no server is ready and none is being dialled. */
  #settle(): void {
    for (const call of this.#waiting) {
      const ready = this.#next();
      if (ready === undefined && this.#isDialling) return;
      this.#waiting.delete(call);
      if (call.isEnded) continue;
      if (ready === undefined) call.fail(this.#unreached());
      else ready.begin(call);
    }
  }

  #unreached(): CallFailure {
    const problems = this.#connections.map(({ problem }) => problem);
    const why =
      problems.length === 0
        ? 'no endpoints'
        : `connection error: desc = "transport: Error while dialing: ${problems.join('; ')}"`;
    return { code: 'Unavailable', message: why, progress: 'unreached' };
  }

  #once(
    path: string,
    request: Uint8Array,
    options: CallOptions,
  ): Promise<Uint8Array | CallFailure> {
    return new Promise((resolve) => {
      let answer: Uint8Array | undefined;
      const call = this.open(path, options, {
        onMessage: (message) => {
          answer = copyBytes(message);
        },
        onEnd: (failure) => resolve(failure ?? answer ?? NO_ANSWER),
      });
      call.send(request);
      call.halfClose();
    });
  }
}

const NO_ANSWER: CallFailure = {
  code: 'Internal',
  message: 'the server closed the stream without a response',
  progress: 'taken',
};

function mayRepeat({ code, progress }: CallFailure, { isRepeatable }: UnaryOptions): boolean {
  if (progress === 'taken') return isRepeatable === true && code === 'Unavailable';
  return progress === 'untaken';
}

/** The options for another try, with what is left of the call's time. */
function remaining(
  options: CallOptions,
  startedMs: number,
  clock: Pick<Clock, 'monotonicMs'>,
): CallOptions {
  if (options.timeoutMs === undefined) return options;
  const timeoutMs = options.timeoutMs - (clock.monotonicMs() - startedMs);
  return { ...options, timeoutMs: Math.max(0, timeoutMs) };
}
