/** One HTTP/2 connection, and the streams on it. */

import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type OutgoingHttpHeaders,
} from 'node:http2';
import type { OnReadOpts, Socket } from 'node:net';
import { messageOf } from '../../base/error-text.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { type RunningClock, Timeout } from '../../base/running-time.ts';
import { FLOOD_LIMITS, HEADER_LIST_BYTES_MAX } from '../../http2/index.ts';
import { ClientError } from './errors.ts';
import { type KeepAliveRules, keepAlive } from './keep-alive.ts';
import { FILTER_SETTINGS, LateFrameFilter } from './late-frame-filter.ts';

/** A transport passes through these in order, and may skip some. Only `ready` takes new streams. */
export type TransportState = 'connecting' | 'ready' | 'draining' | 'closed';

export interface TransportRules {
  /** Covers the TCP and TLS handshakes and the wait for the server's SETTINGS frame. */
  readonly dialTimeoutMs: number;
  readonly keepAlive?: KeepAliveRules | undefined;
  /** The connection is drained after a burst of this many resets. */
  readonly resetsMax?: number;
}

export interface TransportPorts {
  readonly clock: RunningClock;
  readonly scheduler: Pick<Scheduler, 'after' | 'defer' | 'every'>;
  readonly onState: (transport: Transport, previous: TransportState) => void;
  /** A stream has closed, or the server's limit has changed. */
  readonly onCapacity: () => void;
  readonly onTooManyPings: () => void;
}

export interface StreamOwner {
  /** Its index in the transport's list. Only the transport writes it. */
  slot: number;
  /** Another endpoint would serve this stream better. */
  avoid(): void;
  /** A probe has found that the member has no leader. */
  reportLeaderless(): void;
}

/** The HTTP/2 flow-control windows for responses. */
const STREAM_WINDOW_BYTES = 1024 * 1024;
const CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024;
/** Node's `maxSessionMemory`, set far above the flow-control windows. */
const SESSION_MEMORY_MB = 1024;
/** Three quarters of all stream IDs, as in grpc-go. */
const STREAM_ID_MAX = 3 * 2 ** 29;
/** Half of the resets at which a member closes a connection. The rest is for the streams still open. */
const RESETS_MAX = FLOOD_LIMITS.resets.burstMax / 2;
const RESET_COST_MS = 1000 / FLOOD_LIMITS.resets.perSecond;
/** How long a drained connection waits for the server to close its side. */
const CLOSE_MS_MAX = 1000;

const { NGHTTP2_CANCEL, NGHTTP2_ENHANCE_YOUR_CALM, NGHTTP2_REFUSED_STREAM } = constants;

export class Transport {
  state: TransportState = 'connecting';
  /** Why it closed or failed to connect. */
  problem = 'the connection was closed';
  /** It closed because of an error, or without a GOAWAY. */
  isBroken = false;
  /** It was drained for its silence, and no stream has received anything since. */
  isAbandoned = false;
  /** Whether any stream has been opened on it. */
  isUsed = false;
  /** Not a Set, whose discarded tables would carry completed calls into V8's old generation. */
  readonly owners: StreamOwner[] = [];
  readonly scheme: 'http' | 'https';
  readonly #filter: LateFrameFilter;
  readonly #session: ClientHttp2Session;
  readonly #ports: TransportPorts;
  readonly #resetsMax: number;
  #streamsMax = 0;
  /** When a member's rate limit will have recovered from the resets so far. */
  #resetsPaidMs = -Infinity;
  #goaway: { readonly code: number; readonly lastStreamId: number } | undefined;
  /** The dial timeout, then the keepalive, then the timeout for closing. */
  #timer: Timer;

  constructor(
    dial: (options: { onread?: OnReadOpts }) => Socket,
    rules: TransportRules,
    ports: TransportPorts,
  ) {
    const filter = new LateFrameFilter(dial, () => this.#session.state.outboundQueueSize ?? 0);
    const { socket } = filter;
    const session = connect('http://server', {
      createConnection: () => filter,
      maxSessionMemory: SESSION_MEMORY_MB,
      // Node closes the connection for larger headers, by default above 64 KiB.
      maxSendHeaderBlockLength: HEADER_LIST_BYTES_MAX,
      settings: {
        ...FILTER_SETTINGS,
        enablePush: false,
        initialWindowSize: STREAM_WINDOW_BYTES,
      },
    });
    this.scheme = 'encrypted' in socket ? 'https' : 'http';
    this.#filter = filter;
    this.#session = session;
    this.#ports = ports;
    this.#resetsMax = rules.resetsMax ?? RESETS_MAX;
    this.#timer = new Timeout(ports, rules.dialTimeoutMs, () =>
      this.#timeOut(`no response within ${rules.dialTimeoutMs} ms`),
    );
    // The first SETTINGS frame is the server's connection preface, and proves that it speaks HTTP/2.
    session.on('remoteSettings', ({ maxConcurrentStreams = Infinity }) => {
      this.#streamsMax = maxConcurrentStreams;
      if (this.state === 'connecting' && !session.destroyed) this.#becomeReady(rules);
      else ports.onCapacity();
    });
    session.on('goaway', (code: number, lastStreamId: number, data?: Buffer) => {
      this.#goaway = { code, lastStreamId };
      if (code === NGHTTP2_ENHANCE_YOUR_CALM && data?.toString() === 'too_many_pings')
        ports.onTooManyPings();
      this.drain();
    });
    session.on('error', (error) => {
      this.problem = messageOf(error);
      this.isBroken = true;
    });
    session.once('close', () => {
      this.isBroken ||= this.state === 'ready';
      this.destroy();
    });
  }

  /** Node destroys a session some time before it emits `close`. */
  get isLost(): boolean {
    return this.#session.destroyed;
  }

  get isReady(): boolean {
    return this.state === 'ready' && !this.isLost && !this.#session.closed;
  }

  get hasCapacity(): boolean {
    return this.isReady && this.owners.length < this.#streamsMax;
  }

  /** Opens a stream, which `owner` must {@link release} when it closes. Throws for invalid headers. */
  request(headers: OutgoingHttpHeaders, owner: StreamOwner): ClientHttp2Stream {
    const stream = this.#session.request(headers);
    this.#filter.openStreams.add(stream.id ?? 0);
    this.isUsed = true;
    owner.slot = this.owners.push(owner) - 1;
    if ((stream.id ?? Infinity) >= STREAM_ID_MAX) this.drain();
    return stream;
  }

  /**
   * Stream events are emitted while nghttp2 parses its input. A reset at that time has made Node
   * free the stream twice, which aborts the process.
   */
  reset(stream: ClientHttp2Stream): void {
    setImmediate(() => {
      this.#filter.openStreams.delete(stream.id ?? 0);
      stream.close(NGHTTP2_CANCEL);
      this.#countReset();
    });
  }

  release(owner: StreamOwner, { id = 0 }: ClientHttp2Stream): void {
    this.#filter.openStreams.delete(id);
    const last = this.owners.pop();
    if (last !== undefined && last !== owner) {
      last.slot = owner.slot;
      this.owners[owner.slot] = last;
    }
    this.#closeIfDrained();
    this.#ports.onCapacity();
  }

  /** Whether the server has certainly not started a closed stream (RFC 9113, section 8.7). */
  isUntaken({ id, rstCode }: ClientHttp2Stream): boolean {
    if (id === undefined || id > (this.#goaway?.lastStreamId ?? Infinity)) return true;
    // Node gives the code of a GOAWAY to all open streams.
    return rstCode === NGHTTP2_REFUSED_STREAM && this.#goaway?.code !== rstCode;
  }

  /** Accepts no new streams, and closes after the last one. */
  drain(): void {
    if (this.state === 'connecting') return this.destroy();
    if (this.state !== 'ready') return;
    this.#enter('draining');
    this.#closeIfDrained();
  }

  /** Closes in this turn, failing all streams. */
  destroy(error?: Error): void {
    if (this.state === 'closed') return;
    this.#timer.cancel();
    // As with the reset of a stream, the caller may be running inside nghttp2's parser.
    this.#ports.scheduler.defer(() => {
      this.#session.destroy(error);
      // A session closes only after its socket, which can wait for ever for a server that is gone.
      this.#filter.destroy();
    });
    this.#enter('closed');
  }

  #countReset(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    this.#resetsPaidMs = Math.max(this.#resetsPaidMs, nowMs) + RESET_COST_MS;
    if (this.#resetsPaidMs - nowMs >= this.#resetsMax * RESET_COST_MS) this.drain();
  }

  #timeOut(problem: string): void {
    this.problem = problem;
    this.isBroken = true;
    this.destroy(new ClientError('CLIENT_TIMEOUT', problem));
  }

  #becomeReady(rules: TransportRules): void {
    this.#timer.cancel();
    this.#session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    if (rules.keepAlive !== undefined) {
      this.#timer = keepAlive(this.#session, rules.keepAlive, {
        clock: this.#ports.clock,
        scheduler: this.#ports.scheduler,
        hasCalls: () => this.owners.length > 0,
        onTimeout: () => this.#timeOut('keepalive ping failed to receive ACK'),
      });
    }
    this.#enter('ready');
  }

  #closeIfDrained(): void {
    if (this.state !== 'draining' || this.owners.length > 0) return;
    this.#timer.cancel();
    this.#timer = this.#ports.scheduler.after(CLOSE_MS_MAX, () => this.destroy());
    this.#ports.scheduler.defer(() => this.#session.close());
  }

  #enter(state: TransportState): void {
    const previous = this.state;
    this.state = state;
    this.#ports.onState(this, previous);
  }
}
