/** Keeps Node's agents for HTTP requests to peers, one for `http` URLs and one for `https` ones. */
import { Agent, type AgentOptions, type ClientRequest, type RequestOptions } from 'node:http';
import { Agent as HttpsAgent, type RequestOptions as HttpsRequestOptions } from 'node:https';
import { connect, type OnReadOpts, type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { isSecure } from '../../member/config/listen-points.ts';
import type { MemberUrl } from '../../member/config/member-url.ts';
import { type DialTls, dialTls } from '../net/tls/dialled-tls.ts';
import { systemAuthorities } from '../net/tls/system-authorities.ts';
import { DIALLING, dial, TCP_KEEPALIVE_MS } from '../platform/dialling.ts';

export type { DialTls };

/** Presents no client certificate, and trusts the system's CAs. */
export const defaultDialTls: DialTls = (to) => {
  const allowed = { allowedCommonNames: [], allowedHostnames: [] };
  return dialTls(to, { context: {}, trusted: systemAuthorities(), serverName: '', allowed });
};

export class PeerAgents {
  readonly #plain: PlainAgent;
  readonly #secure: TlsAgent;
  readonly #tls: DialTls;

  /** Without `tls`, secure connections are made by {@link defaultDialTls}. */
  constructor(tls: DialTls | undefined, options: AgentOptions = {}) {
    // Node resets the TCP keepalive delay of pooled sockets to this value, by default one second.
    const all = { ...options, ...DIALLING, keepAliveMsecs: TCP_KEEPALIVE_MS };
    this.#plain = new PlainAgent(all);
    this.#tls = tls ?? defaultDialTls;
    this.#secure = new TlsAgent(this.#tls, all);
  }

  /** The request options that select the address, protocol and agent for `url`. */
  to(url: MemberUrl): RequestOptions {
    return {
      ...('path' in url ? { socketPath: url.path } : { host: url.host, port: url.port }),
      ...(isSecure(url)
        ? { protocol: 'https:', agent: this.#secure }
        : { protocol: 'http:', agent: this.#plain }),
    };
  }

  /** Reloads the TLS files that have changed, if `url` needs them. Never rejects. */
  async refreshFor(url: MemberUrl): Promise<void> {
    if (isSecure(url)) await this.#tls.refresh?.();
  }

  /** Opens an unpooled connection to `url`, with the TLS files as last read. */
  connect(url: MemberUrl, onread?: OnReadOpts): Socket {
    const to = 'path' in url ? { path: url.path } : { host: url.host, port: url.port };
    return dial(() =>
      (isSecure(url) ? this.#tls : connect)({ ...to, ...DIALLING, ...(onread && { onread }) }),
    );
  }

  destroy(): void {
    this.#plain.destroy();
    this.#secure.destroy();
  }
}

class PlainAgent extends Agent {
  override createConnection(
    ...args: Parameters<Agent['createConnection']>
  ): ReturnType<Agent['createConnection']> {
    return dial(() => super.createConnection(...args) as Socket);
  }
}

/** The undocumented method through which a request gets its socket. */
interface RequestQueue {
  addRequest(request: ClientRequest, options: RequestOptions): void;
}

/** Fails a request that has no socket, in the way that Node's agent does. */
function failRequest(request: ClientRequest, error?: unknown): void {
  request.destroy(error as Error | undefined);
  request.onSocket(undefined as unknown as Socket);
}

class TlsAgent extends HttpsAgent implements RequestQueue {
  readonly #tls: DialTls;
  /** The requests that wait for the TLS files to be checked. */
  readonly #waiting = new Set<ClientRequest>();

  constructor(tls: DialTls, options: AgentOptions) {
    super(options);
    this.#tls = tls;
  }

  /** Waits here, since `maxSockets` does not count an asynchronous {@link createConnection}. */
  addRequest(request: ClientRequest, options: RequestOptions): void {
    const add = (): void => {
      (HttpsAgent.prototype as HttpsAgent & RequestQueue).addRequest.call(this, request, options);
    };
    const origin = `${options.host}:${options.port}:`;
    const isPooled = Object.keys(this.freeSockets).some((name) => name.startsWith(origin));
    if (isPooled || this.#tls.refresh === undefined) return add();
    this.#waiting.add(request);
    this.#tls
      .refresh()
      .then(() => {
        if (!this.#waiting.delete(request)) return;
        if (request.destroyed) failRequest(request);
        else add();
      })
      .catch((error: unknown) => failRequest(request, error));
  }

  override destroy(): void {
    for (const request of this.#waiting) failRequest(request);
    this.#waiting.clear();
    super.destroy();
  }

  override createConnection(options: HttpsRequestOptions): Socket {
    return dial(() => this.#tls(options as ConnectionOptions));
  }
}
