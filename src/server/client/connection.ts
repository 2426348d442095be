/** The connection to one server: dialled when there are calls for it, and again when lost. */
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-text.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { DIALLING, prepared } from '../platform/dialling.ts';
import type { Endpoint } from './endpoint.ts';
import { ClientError } from './errors.ts';
import { type KeepAliveRules, keepAlive } from './keep-alive.ts';
import { type DialTls, usualTls } from './peer-agents.ts';
import type { RemoteCall } from './remote-call.ts';

export interface ConnectionRules {
  /**
   * TLS of secure connections. If it is given, endpoints without a scheme (`host:port`) are secure,
   * too; `https://…` always is.
   */
  readonly tls?: DialTls | undefined;
  /** How long it may take to connect, with TLS, until the server's HTTP/2 settings are there. */
  readonly dialTimeoutMs: number;
  readonly keepAlive?: KeepAliveRules | undefined;
}

export interface ConnectionPorts {
  readonly scheduler: Pick<Scheduler, 'after' | 'every'>;
  /** Called when a dialled connection is ready, or has failed: then `problem` says why. */
  readonly onDialled: () => void;
}

/** How many bytes a server may send ahead: of one answer, and of all answers together. */
const STREAM_WINDOW_BYTES = 1024 * 1024;
const CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024;
/** Node's own bound on a connection's memory, in megabytes: far above the windows. */
const SESSION_MEMORY_MB = 1024;

export class Connection {
  readonly endpoint: Endpoint;
  readonly #rules: ConnectionRules;
  readonly #ports: ConnectionPorts;
  /** The session for new calls, from the moment it is dialled until it is lost. */
  #session: ClientHttp2Session | undefined = undefined;
  #isReady = false;
  /** All sessions that are not closed yet: on former ones calls may go on, but none can begin. */
  readonly #open = new Set<ClientHttp2Session>();
  /** How many calls are going on. */
  #calls = 0;
  #keepAlive: Timer | undefined = undefined;
  /** Why the last session was lost, or did not come about; empty before the first. */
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
    return this.#session !== undefined && !this.#isReady;
  }

  /** Whether calls may still go on, even if none can begin. */
  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Connects, unless there is a session already or it is being dialled. */
  dial(): void {
    if (this.#session !== undefined) return;
    try {
      this.#start(this.#connect());
    } catch (error) {
      // The files for TLS cannot be used now.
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

  /** Takes no more calls; those that run may end. */
  retire(): void {
    this.#session?.close();
    this.#forget();
  }

  /** Ends all calls. */
  destroy(): void {
    this.#forget();
    for (const session of this.#open) session.destroy();
  }

  #connect(): Socket {
    const { address, isSecure } = this.endpoint;
    const { tls } = this.#rules;
    const to = { ...address, ...DIALLING };
    if (!(isSecure ?? tls !== undefined)) return prepared(connect(to));
    return prepared((tls ?? usualTls)({ ...to, ALPNProtocols: ['h2'] }).setNoDelay(true));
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
    });
    this.#session = session;
    this.#open.add(session);
    this.problem = 'the connection was closed';
    // A server of HTTP/2 sends its settings first: whatever does not is no such server.
    session.once('remoteSettings', () => {
      timer.cancel();
      this.#greeted(session);
    });
    session.on('error', (error) => {
      this.problem = messageOf(error);
    });
    session.once('goaway', () => this.#lose(session));
    session.once('close', () => {
      timer.cancel();
      this.#open.delete(session);
      this.#lose(session);
    });
  }

  /** The server has answered: calls can begin. */
  #greeted(session: ClientHttp2Session): void {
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

  #lose(session: ClientHttp2Session): void {
    if (session !== this.#session) return;
    const wasDialling = this.isDialling;
    this.#forget();
    if (wasDialling) this.#ports.onDialled();
  }

  #forget(): void {
    this.#session = undefined;
    this.#isReady = false;
    this.#keepAlive?.cancel();
  }
}
