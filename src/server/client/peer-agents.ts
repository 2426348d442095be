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
 * Opens a TLS connection. Data may be written immediately, but is sent only after the server's
 * certificate is verified. Throws TlsError if the TLS files are unusable.
 */
export type DialTls = (to: ConnectionOptions) => TLSSocket;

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

  /** Opens an unpooled connection to `url`. Throws TlsError. */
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
    ...args: Parameters<Agent['createConnection']>
  ): ReturnType<Agent['createConnection']> {
    return configureIfSocket(super.createConnection(...args));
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
      return configureIfSocket(this.#tls(options as ConnectionOptions));
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      done(error);
      return undefined;
    }
  }
}

function configureIfSocket<Opened extends Duplex | null | undefined>(connection: Opened): Opened {
  if (connection instanceof Socket) prepared(connection);
  return connection;
}
