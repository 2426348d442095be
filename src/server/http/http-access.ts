/** HTTP access control: the host whitelist, the client certificate check and CORS headers. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { originOf } from '../net/connection-origin.ts';
import { isApiPath } from './json/api-paths.ts';

export interface HttpAccessOptions {
  /** `--cors`: the allowed origins; empty allows all. */
  readonly corsOrigins: readonly string[];
  /** `--host-whitelist`: the `Host` names accepted without TLS; empty allows all. */
  readonly hostWhitelist: readonly string[];
}

export interface HttpRejection {
  readonly status: number;
  readonly text: string;
}

/**
 * Sent to a JSON gateway client whose certificate has a common name while auth is enabled. Over
 * gRPC that name would authenticate the user. The gateway ignores it, so etcd rejects the call.
 */
const COMMON_NAME_REJECTION: HttpRejection = {
  status: 400,
  text:
    'CommonName of client sending a request against gateway will be ignored ' +
    'and not used as expected\n',
};

export class HttpAccess {
  readonly #origins: ReadonlySet<string>;
  readonly #hosts: ReadonlySet<string>;
  readonly #auth: () => { readonly isEnabled: boolean };

  constructor(options: HttpAccessOptions, auth: () => { readonly isEnabled: boolean }) {
    this.#origins = new Set(options.corsOrigins.map(normalizeOrigin));
    this.#hosts = new Set(options.hostWhitelist);
    this.#auth = auth;
  }

  /**
   * Returns the error response if the request must be rejected. The host whitelist prevents DNS
   * rebinding, where a web page resolves its own host name to this member to bypass the same-origin
   * policy. Without TLS, only the `Host` header reveals that.
   */
  rejection(request: IncomingMessage, path: string): HttpRejection | undefined {
    const { isTls, clientCommonName } = originOf(request.socket);
    const host = hostName(request.headers.host ?? '');
    if (!isTls && this.#hosts.size > 0 && !this.#hosts.has(host)) return misdirected(host);
    const hasCommonName = clientCommonName !== undefined && clientCommonName !== '';
    return hasCommonName && this.#auth().isEnabled && isApiPath(path)
      ? COMMON_NAME_REJECTION
      : undefined;
  }

  /** Adds CORS headers if the request's origin is allowed. */
  allowOrigin(request: IncomingMessage, response: ServerResponse): void {
    const { origin = '' } = request.headers;
    if (this.#origins.size > 0 && !this.#origins.has(normalizeOrigin(origin))) return;
    response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
    response.setHeader('Access-Control-Allow-Origin', this.#origins.size === 0 ? '*' : origin);
    response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
  }
}

/** Drops the scheme's default port, as browsers do: `http://a:80` becomes `http://a`. */
function normalizeOrigin(text: string): string {
  return URL.canParse(text) ? new URL(text).origin : text;
}

/** Strips the port from a `Host` header: `[::1]:2379` becomes `::1`. No-op if it has no port. */
function hostName(host: string): string {
  const [, bracketed, plain] = /^(?:\[([^\]]*)\]|([^:[\]]*)):[^:]*$/.exec(host) ?? [];
  return bracketed ?? plain ?? host;
}

function misdirected(host: string): HttpRejection {
  const name = JSON.stringify(host);
  const text = [
    '',
    `This member does not accept the Host header ${name} of your request.`,
    '',
    'To fix this, do one of the following:',
    '- use TLS, with which every host name is accepted',
    `- add the name to the whitelist: --host-whitelist ${name}`,
    '',
    'Other host names are rejected to prevent "DNS rebinding" attacks (CVE-2018-5702).',
    '',
    '',
  ].join('\n');
  return { status: 421, text };
}
