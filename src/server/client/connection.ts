/** The HTTP/2 connection to one endpoint, dialled and redialled on demand. */
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-text.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { DIALLING, prepared } from '../platform/dialling.ts';
import type { Endpoint } from './endpoint.ts';
import { ClientError } from './errors.ts';
import { type KeepAliveRules, keepAlive } from './keep-alive.ts';
import { type DialTls, defaultDialTls } from './peer-agents.ts';
import type { RemoteCall } from './remote-call.ts';

export interface ConnectionRules {
  /** If set, endpoints without a scheme (`host:port`) use TLS too. `https://…` always does. */
  readonly tls?: DialTls | undefined;
  /** Covers the TCP and TLS handshakes and the wait for the server's SETTINGS frame. */
  readonly dialTimeoutMs: number;
  readonly keepAlive?: KeepAliveRules | undefined;
}

export interface ConnectionPorts {
  readonly scheduler: Pick<Scheduler, 'after' | 'every'>;
  /** Called when a dial succeeds or fails. After a failure, `problem` has the cause. */
  readonly onDialled: () => void;
}

/** The HTTP/2 flow-control windows for responses. */
const STREAM_WINDOW_BYTES = 1024 * 1024;
const CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024;
/** Node's `maxSessionMemory`, set far above the flow-control windows. */
const SESSION_MEMORY_MB = 1024;

export class Connection {
  readonly endpoint: Endpoint;
  readonly #rules: ConnectionRules;
  readonly #ports: ConnectionPorts;
  /** The session for new calls, from the moment it is dialled until it is lost. */
  #session: ClientHttp2Session | undefined = undefined;
  #isReady = false;
  /** The check of the TLS files that a dial is waiting for. */
  #refresh: Promise<void> | undefined = undefined;
  /** All open sessions, including previous ones that are still draining. */
  readonly #open = new Set<ClientHttp2Session>();
  /** The number of calls in flight. */
  #calls = 0;
  #keepAlive: Timer | undefined = undefined;
  /** Why the last session closed or failed to connect. Empty before the first dial. */
  problem = '';

  constructor(endpoint: Endpoint, rules: ConnectionRules, ports: ConnectionPorts) {
    this.endpoint = endpoint;
    this.#rules = rules;
    this.#ports = ports;
  }

  /** Whether calls can begin. */
  get isReady(): boolean {
    return this.#isReady;
  }

  get isDialling(): boolean {
    return this.#refresh !== undefined || (this.#session !== undefined && !this.#isReady);
  }

  /** Whether any session is open, including one that is only draining. */
  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Connects, unless there is a session already or it is being dialled. */
  dial(): void {
    if (this.#session !== undefined || this.#refresh !== undefined) return;
    const refresh = this.#rules.tls?.refresh?.();
    if (refresh === undefined) return this.#dialNow();
    this.#refresh = refresh;
    void refresh.then(() => {
      if (this.#refresh !== refresh) return;
      this.#refresh = undefined;
      this.#dialNow();
      if (this.#session === undefined) this.#ports.onDialled();
    });
  }

  #dialNow(): void {
    try {
      this.#start(this.#connect());
    } catch (error) {
      // The TLS files are currently unreadable or invalid.
      this.problem = messageOf(error);
    }
  }

  /** Makes a call. The connection must be ready. */
  begin(call: RemoteCall): void {
    assert(this.#session !== undefined && this.#isReady, 'calls begin on ready connections');
    this.#calls++;
    call.begin(this.#session, this.endpoint.authority).once('close', () => {
      this.#calls--;
    });
  }

  /** Closes gracefully: accepts no new calls, but lets those in flight complete. */
  retire(): void {
    this.#session?.close();
    this.#clearSession();
  }

  /** Closes immediately, failing all calls in flight. */
  destroy(): void {
    this.#clearSession();
    for (const session of this.#open) session.destroy();
  }

  #connect(): Socket {
    const { address, isSecure } = this.endpoint;
    const { tls } = this.#rules;
    const to = { ...address, ...DIALLING };
    if (!(isSecure ?? tls !== undefined)) return prepared(connect(to));
    return prepared((tls ?? defaultDialTls)({ ...to, ALPNProtocols: ['h2'] }).setNoDelay(true));
  }

  #start(socket: Socket): void {
    const { dialTimeoutMs } = this.#rules;
    const session = connectHttp2('http://server', {
      createConnection: () => socket,
      maxSessionMemory: SESSION_MEMORY_MB,
      settings: { enablePush: false, initialWindowSize: STREAM_WINDOW_BYTES },
    });
    const timer = this.#ports.scheduler.after(dialTimeoutMs, () => {
      session.destroy(new ClientError('CLIENT_TIMEOUT', `no response within ${dialTimeoutMs} ms`));
      // A session closes only after its socket, which can wait for ever if the server has rejected it.
      socket.destroy();
    });
    this.#session = session;
    this.#open.add(session);
    this.problem = 'the connection was closed';
    // The SETTINGS frame is the server's connection preface, and proves that it speaks HTTP/2.
    session.once('remoteSettings', () => {
      timer.cancel();
      this.#markReady(session);
    });
    session.on('error', (error) => {
      this.problem = messageOf(error);
    });
    session.once('goaway', () => this.#onSessionLost(session));
    session.once('close', () => {
      timer.cancel();
      this.#open.delete(session);
      this.#onSessionLost(session);
    });
  }

  #markReady(session: ClientHttp2Session): void {
    if (session !== this.#session) return;
    const { scheduler, onDialled } = this.#ports;
    const hasCalls = (): boolean => this.#calls > 0;
    session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    this.#isReady = true;
    if (this.#rules.keepAlive !== undefined) {
      this.#keepAlive = keepAlive(session, this.#rules.keepAlive, { scheduler, hasCalls });
    }
    onDialled();
  }

  #onSessionLost(session: ClientHttp2Session): void {
    if (session !== this.#session) return;
    const wasDialling = this.isDialling;
    this.#clearSession();
    if (wasDialling) this.#ports.onDialled();
  }

  #clearSession(): void {
    this.#refresh = undefined;
    this.#session = undefined;
    this.#isReady = false;
    this.#keepAlive?.cancel();
  }
}
