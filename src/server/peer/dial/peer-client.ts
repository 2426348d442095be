/** The HTTP/1.1 client for raft traffic, with connection pooling and a dial timeout. */
import { type ClientRequest } from 'node:http';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { MemberUrl } from '../../../member/config/member-url.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { limitDial } from '../../client/peer-request.ts';
import { startRequest } from '../../platform/http-request.ts';
import { StreamConnection, type StreamListener, type StreamRequest } from './stream-connection.ts';

export interface PeerClientOptions {
  /** The timeout for connecting, including the TLS handshake. */
  readonly dialTimeoutMs: number;
  readonly tls?: DialTls | undefined;
}

export interface PeerRequest {
  readonly url: MemberUrl;
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly headers: Readonly<Record<string, string | number>>;
  /** `stream`: a dedicated connection. `pooled`: a keep-alive connection that is reused. */
  readonly connection: 'stream' | 'pooled';
}

/**
 * Idle connections are closed after this time. It is below the server's 5 s, since a request that
 * is sent just as the server closes the connection would fail.
 */
const IDLE_CONNECTION_MS = 4500;

export class PeerClient {
  readonly #options: PeerClientOptions;
  readonly #scheduler: Scheduler;
  readonly #agents: Readonly<Record<PeerRequest['connection'], PeerAgents>>;
  readonly #open = new Set<ClientRequest>();

  constructor(options: PeerClientOptions, scheduler: Scheduler) {
    this.#options = options;
    this.#scheduler = scheduler;
    this.#agents = {
      stream: new PeerAgents(options.tls),
      pooled: new PeerAgents(options.tls, { keepAlive: true, timeout: IDLE_CONNECTION_MS }),
    };
  }

  /**
   * Starts a request. The caller writes its body and ends it, and must listen to its `error` event.
   */
  open(options: PeerRequest): ClientRequest {
    const { url, method, path, headers, connection } = options;
    const request = startRequest({ ...this.#agents[connection].to(url), method, path, headers });
    this.#open.add(request);
    request.once('close', () => this.#open.delete(request));
    limitDial(request, this.#options.dialTimeoutMs, this.#scheduler);
    return request;
  }

  /** Requests a message stream. The caller must close it. */
  openStream(request: StreamRequest, listener: StreamListener): StreamConnection {
    const { dialTimeoutMs } = this.#options;
    const ports = { agents: this.#agents.stream, dialTimeoutMs, scheduler: this.#scheduler };
    return new StreamConnection(request, listener, ports);
  }

  /** Closes all connections, and resolves when all requests have closed. */
  async close(): Promise<void> {
    const closed = [...this.#open].map(
      async (request) => new Promise<void>((resolve) => void request.once('close', resolve)),
    );
    for (const request of this.#open) request.destroy();
    await Promise.all(closed);
    for (const agents of Object.values(this.#agents)) agents.destroy();
  }
}
