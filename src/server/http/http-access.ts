/**
 * Refuses HTTP requests by host or certificate, and tells browsers which origins may read answers.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { originOf } from '../net/connection-origin.ts';
import { isApiPath } from './json/api-paths.ts';

export interface HttpAccessOptions {
  /** `--cors`: the browser origins that may read answers; empty for all. */
  readonly corsOrigins: readonly string[];
  /** `--host-whitelist`: the `Host` names that are answered without TLS; empty for all. */
  readonly hostWhitelist: readonly string[];
}

export interface HttpRefusal {
  readonly status: number;
  readonly text: string;
}

/**
 * The refusal for a caller of the JSON API whose certificate has a name, while auth is on. Over
 * gRPC the name would make it that user; here it does not, and etcd refuses the call to say so.
 */
const NAMED_CALLER: HttpRefusal = {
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
    this.#origins = new Set(options.corsOrigins.map(normalOrigin));
    this.#hosts = new Set(options.hostWhitelist);
    this.#auth = auth;
  }

  /**
   * The answer to a request that is refused; undefined for any other. The whitelist of hosts is
   * against "DNS rebinding": a web page can have its own name resolve to this member, so that the
   * browser lets it read the answers. Without TLS, nothing but the `Host` header gives that away.
   */
  refusal(request: IncomingMessage, path: string): HttpRefusal | undefined {
    const { isTls, clientCommonName } = originOf(request.socket);
    const host = hostName(request.headers.host ?? '');
    if (!isTls && this.#hosts.size > 0 && !this.#hosts.has(host)) return misdirected(host);
    const isNamed = clientCommonName !== undefined && clientCommonName !== '';
    return isNamed && this.#auth().isEnabled && isApiPath(path) ? NAMED_CALLER : undefined;
  }

  /** Adds the headers by which a browser lets the page that asked read the answer, if it may. */
  allowOrigin(request: IncomingMessage, response: ServerResponse): void {
    const { origin = '' } = request.headers;
    if (this.#origins.size > 0 && !this.#origins.has(normalOrigin(origin))) return;
    response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
    response.setHeader('Access-Control-Allow-Origin', this.#origins.size === 0 ? '*' : origin);
    response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
  }
}

/**
 * An origin as browsers write it, without the usual port of its scheme: `http://a` for
 * `http://a:80`.
 */
function normalOrigin(text: string): string {
  return URL.canParse(text) ? new URL(text).origin : text;
}

/**
 * The host in a `Host` header, without its port: `::1` for `[::1]:2379`; without a port, all of it.
 */
function hostName(host: string): string {
  const [, bracketed, plain] = /^(?:\[([^\]]*)\]|([^:[\]]*)):[^:]*$/.exec(host) ?? [];
  return bracketed ?? plain ?? host;
}

function misdirected(host: string): HttpRefusal {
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
