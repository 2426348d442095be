/** Keeps Node's agents for HTTP requests to peers, one for `http` URLs and one for `https` ones. */
import { Agent, type AgentOptions, type RequestOptions } from 'node:http';
import { Agent as HttpsAgent, type RequestOptions as HttpsRequestOptions } from 'node:https';
import { connect, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { CodedError } from '../../base/coded-error.ts';
import { isSecure } from '../config/listen-points.ts';
import type { MemberUrl } from '../config/member-url.ts';
import { dialTls } from '../net/tls/dialled-tls.ts';
import { systemAuthorities } from '../net/tls/system-authorities.ts';
import { DIALLING, prepared, TCP_KEEPALIVE_MS } from '../platform/dialling.ts';

/**
 * Begins a TLS connection to the address in Node's options. What is written to it at once is sent
 * only to a server whose certificate does. Throws TlsError when its files cannot be used.
 */
export type DialTls = (to: ConnectionOptions) => TLSSocket;

/** Shows no certificate, and trusts the authorities that the system trusts. */
export const usualTls: DialTls = (to) => {
  const allowed = { allowedCommonNames: [], allowedHostnames: [] };
  return dialTls(to, { context: {}, trusted: systemAuthorities(), serverName: '', allowed });
};

export class PeerAgents {
  readonly #plain: PlainAgent;
  readonly #secure: TlsAgent;
  readonly #tls: DialTls;

  /** Without `tls`, secure connections are made by {@link usualTls}. */
  constructor(tls: DialTls | undefined, options: AgentOptions = {}) {
    // Node sets this time on kept connections itself: without it, to one second.
    const all = { ...options, ...DIALLING, keepAliveMsecs: TCP_KEEPALIVE_MS };
    this.#plain = new PlainAgent(all);
    this.#tls = tls ?? usualTls;
    this.#secure = new TlsAgent(this.#tls, all);
  }

  /** The part of a request's options that leads it to `url`. */
  to(url: MemberUrl): RequestOptions {
    return {
      ...('path' in url ? { socketPath: url.path } : { host: url.host, port: url.port }),
      ...(isSecure(url)
        ? { protocol: 'https:', agent: this.#secure }
        : { protocol: 'http:', agent: this.#plain }),
    };
  }

  /** Opens a connection to `url` that no agent keeps. Throws TlsError. */
  connect(url: MemberUrl): Socket {
    const to = 'path' in url ? { path: url.path } : { host: url.host, port: url.port };
    return prepared((isSecure(url) ? this.#tls : connect)({ ...to, ...DIALLING }));
  }

  destroy(): void {
    this.#plain.destroy();
    this.#secure.destroy();
  }
}

class PlainAgent extends Agent {
  override createConnection(
    ...asked: Parameters<Agent['createConnection']>
  ): ReturnType<Agent['createConnection']> {
    return completed(super.createConnection(...asked));
  }
}

class TlsAgent extends HttpsAgent {
  readonly #tls: DialTls;

  constructor(tls: DialTls, options: AgentOptions) {
    super(options);
    this.#tls = tls;
  }

  override createConnection(
    options: HttpsRequestOptions,
    done: (error: Error | null, connection?: Duplex) => void,
  ): Duplex | null | undefined {
    try {
      return completed(this.#tls(options as ConnectionOptions));
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      done(error);
      return undefined;
    }
  }
}

function completed<Opened extends Duplex | null | undefined>(connection: Opened): Opened {
  if (connection instanceof Socket) prepared(connection);
  return connection;
}
