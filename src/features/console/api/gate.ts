/** Decides which console requests are served, and which callers are trusted while auth is off. */
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import type { Config } from '../../../member/config/config.ts';
import type { ConnectionOrigin } from '../../../server/net/connection-origin.ts';

export interface Visit {
  readonly headers: IncomingHttpHeaders;
  readonly httpVersion: string;
  readonly from: ConnectionOrigin;
}

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/i;
const PROXY_FIELDS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip', 'via'];

export class Gate {
  readonly #console: Config['console'];
  readonly #asksForCertificates: boolean;

  constructor(config: Pick<Config, 'console' | 'clientTls'>) {
    this.#console = config.console;
    this.#asksForCertificates = config.clientTls?.requiresClientCert === true;
  }

  /**
   * DNS rebinding protection: without TLS, `Host` must be localhost, an IP address, or listed in
   * `--console-origins`.
   */
  knowsHost({ headers, from }: Visit): boolean {
    const name = (headers.host ?? '').toLowerCase().replace(/:\d+$/, '');
    if (from.isTls || LOOPBACK.test(name) || isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0)
      return true;
    return this.#console.origins.some((origin) => new URL(origin).hostname === name);
  }

  /** Whether a call comes from the console's own page. */
  knowsOrigin({ headers: { origin = '', host }, from }: Visit): boolean {
    const own = `${from.isTls ? 'https' : 'http'}://${host}`;
    return origin === own || this.#console.origins.includes(origin);
  }

  /** Whether the caller may access data while auth is disabled. */
  trusts({ headers, httpVersion, from }: Visit): boolean {
    if (this.#console.access !== 'auto') return true;
    if (this.#asksForCertificates) return from.isTls;
    // Through a local reverse proxy, a remote client appears as loopback and can forge `Host` and
    // `Origin`. So any sign of a proxy makes the caller untrusted.
    const isProxied =
      this.#console.origins.length > 0 ||
      httpVersion === '1.0' ||
      PROXY_FIELDS.some((name) => name in headers);
    return !isProxied && LOOPBACK.test(from.peer) && LOOPBACK.test(headers.host ?? '');
  }
}
