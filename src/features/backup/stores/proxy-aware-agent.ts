/**
 * An HTTP agent that honors `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` as the AWS CLI does. The AWS
 * SDK for JavaScript does not read these variables itself.
 */
import { type ClientRequest, Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { isIP, isIPv6 } from 'node:net';
import type { Duplex } from 'node:stream';
import { checkServerIdentity } from 'node:tls';
import { Agent, type AgentConnectOpts } from 'agent-base';
import { HttpProxyAgent } from 'http-proxy-agent';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { getProxyForUrl } from 'proxy-from-env';

/** Serves one URL scheme, and chooses between the proxy and a direct connection for each host. */
export class ProxyAwareAgent extends Agent {
  readonly #trust: { readonly ca?: string[] };
  readonly #connectMs: number;
  readonly #plain = new HttpAgent({ keepAlive: true });
  readonly #secure: HttpsAgent;
  readonly #scheme: 'http' | 'https';

  /**
   * `ca` replaces Node's CAs, for the server and for an HTTPS proxy. `connectMs` limits the time to
   * get a connection through the proxy.
   */
  constructor(scheme: 'http' | 'https', ca: string[] | undefined, connectMs: number) {
    super({ keepAlive: true });
    this.#trust = ca === undefined ? {} : { ca };
    this.#scheme = scheme;
    this.#connectMs = connectMs;
    this.#secure = new HttpsAgent({ keepAlive: true, ...this.#trust });
  }

  /** The base class would guess this from a stack trace. */
  override isSecureEndpoint(): boolean {
    return this.#scheme === 'https';
  }

  async connect(request: ClientRequest, options: AgentConnectOpts): Promise<Duplex | HttpAgent> {
    const { secureEndpoint, host = '', port } = options;
    const proxy = proxyFor(this.#scheme, host, port);
    if (proxy === undefined) return secureEndpoint ? this.#secure : this.#plain;
    // The SDK's timeout destroys the request, but a request that has no socket yet cannot close the
    // connection to a hung proxy. Abort that connection here, or it would leak.
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(), this.#connectMs).unref();
    request.once('socket', () => clearTimeout(timer));
    const toProxy = { ...this.#trust, signal: abort.signal };
    if (!options.secureEndpoint) return new HttpProxyAgent(proxy, toProxy);
    return new HttpsProxyAgent(proxy, toProxy).connect(request, {
      ...options,
      ...this.#trust,
      // For an IP address the library passes no host name, and Node would verify `localhost`.
      checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
    });
  }

  override destroy(): void {
    super.destroy();
    this.#plain.destroy();
    this.#secure.destroy();
  }
}

/** The URL of the proxy, or undefined for a direct connection. */
function proxyFor(scheme: string, host: string, port: number): string | undefined {
  const variable = `${scheme}_proxy`;
  // proxy-from-env falls back to ALL_PROXY, which the AWS tools ignore and which often names a
  // SOCKS proxy.
  if ([variable, variable.toUpperCase()].every((name) => (process.env[name] ?? '') === ''))
    return undefined;
  // For the AWS tools, `example.com` in NO_PROXY covers its subdomains; for proxy-from-env it does
  // not. So look up the host and each parent domain, and connect directly if any is exempt.
  const names =
    isIP(host) === 0
      ? host.split('.').map((_, at, labels) => labels.slice(at).join('.'))
      : [isIPv6(host) ? `[${host}]` : host];
  const proxies = names
    .filter((name) => name !== '')
    .map((name) => getProxyForUrl(`${scheme}://${name}:${port}`));
  return proxies.includes('') ? undefined : proxies[0];
}
