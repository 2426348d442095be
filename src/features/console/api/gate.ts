/** Decides which console requests are served, and what their callers may do (CONSOLE-I2). */
import type { IncomingHttpHeaders } from 'node:http';
import { BlockList, isIP, isIPv6 } from 'node:net';
import { dirname, resolve } from 'node:path';
import type { RpcFailure } from '../../../grpc/index.ts';
import type { Config } from '../../../member/config/config.ts';
import { isSecure } from '../../../member/config/listen-points.ts';
import type { MemberUrl, UnixUrl } from '../../../member/config/member-url.ts';
import type { ConnectionOrigin } from '../../../server/net/connection-origin.ts';

export interface Visit {
  readonly headers: IncomingHttpHeaders;
  readonly httpVersion: string;
  readonly from: ConnectionOrigin;
}

/**
 * - `trusted`: may access data while auth is disabled, and log in while it is enabled.
 * - `untrusted`: may only log in.
 * - `denied`: may do neither, since it lacks the certificate or socket that every client URL requires.
 */
export type Admission = 'trusted' | 'untrusted' | 'denied';

/** Why a caller may use no method except `Session`, if so. */
export function closedReason(
  admission: Admission,
  auth: { readonly isEnabled: boolean },
): RpcFailure | undefined {
  if (admission === 'trusted' || (admission === 'untrusted' && auth.isEnabled)) return undefined;
  const cause =
    admission === 'denied'
      ? 'this connection lacks the certificate or unix socket that the client URLs require'
      : 'auth is disabled, and this connection is not trusted';
  return { code: 'PermissionDenied', message: `console access denied: ${cause}` };
}

type GateConfig = Pick<
  Config,
  'console' | 'clientTls' | 'listenClientUrls' | 'listenClientHttpUrls' | 'enableGrpcGateway'
>;

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/i;
const PROXY_FIELDS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip', 'via'];
/** The `peer` of a connection to a unix socket. */
const UNIX_PEER = '@';

export class Gate {
  readonly #console: Config['console'];
  readonly #asksForCertificates: boolean;
  /** The client URLs, without sockets whose file permissions may be stricter than the console's. */
  readonly #clientUrls: readonly MemberUrl[];

  constructor(config: GateConfig) {
    this.#console = config.console;
    this.#asksForCertificates = config.clientTls?.requiresClientCert === true;
    // One process gives all its sockets the same owner and mode, so only their directories differ.
    const sockets = config.console.urls.filter((url) => 'path' in url);
    // Without the gateway, an HTTP-only URL serves no v3 keys.
    const httpUrls = config.enableGrpcGateway ? config.listenClientHttpUrls : [];
    this.#clientUrls = [...config.listenClientUrls, ...httpUrls].filter(
      (url) => !('path' in url) || sockets.every((own) => directoryOf(own) === directoryOf(url)),
    );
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

  admission(visit: Visit): Admission {
    const { access } = this.#console;
    if (access !== 'auto') return access === 'login' ? 'untrusted' : 'trusted';
    const usable = this.#clientUrls.filter((url) => this.#meetsRequirements(visit, url));
    if (usable.length === 0) return 'denied';
    return usable.some((url) => this.#trusts(visit, url)) ? 'trusted' : 'untrusted';
  }

  /** The console's TLS is that of the client URLs, so its handshake has verified a certificate by their rules. */
  #meetsRequirements({ from }: Visit, url: MemberUrl): boolean {
    if ('path' in url && from.peer !== UNIX_PEER) return false;
    return from.isTls || !(isSecure(url) && this.#asksForCertificates);
  }

  /** For a caller that meets the requirements of the client URL `url`. */
  #trusts(visit: Visit, url: MemberUrl): boolean {
    const { headers, from } = visit;
    if (this.#asksForCertificates)
      return from.isTls && (this.#isLocal(visit) || listensAt(url, from.localAddress));
    const isSameKind = 'path' in url === (from.peer === UNIX_PEER);
    return isSameKind && this.#isLocal(visit) && LOOPBACK.test(headers.host ?? '');
  }

  /**
   * Through a local reverse proxy, a remote client appears as loopback and can forge `Host` and
   * `Origin`. So a caller with any sign of a proxy is not local.
   */
  #isLocal({ headers, httpVersion, from }: Visit): boolean {
    const isProxied =
      this.#console.origins.length > 0 ||
      httpVersion === '1.0' ||
      PROXY_FIELDS.some((name) => name in headers);
    return !isProxied && (from.peer === UNIX_PEER || LOOPBACK.test(from.peer));
  }
}

function directoryOf({ path }: UnixUrl): string {
  return dirname(resolve(path));
}

/** Whether a caller that has reached `address` can reach `url` too. */
function listensAt(url: MemberUrl, address: string | undefined): boolean {
  if ('path' in url || url.host === '0.0.0.0' || url.host === '::') return true;
  if (address === undefined || url.host === 'localhost') return false;
  const family = (ip: string): 'ipv4' | 'ipv6' => (isIPv6(ip) ? 'ipv6' : 'ipv4');
  // Unlike a comparison of texts, this knows all notations of an address.
  const own = new BlockList();
  own.addAddress(url.host, family(url.host));
  return own.check(address, family(address));
}
