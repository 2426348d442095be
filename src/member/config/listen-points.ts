/** The addresses of the client ports: URLs with the same address share one socket, as in etcd. */
import { ConfigError } from './errors.ts';
import type { MemberUrl } from './member-url.ts';

/**
 * The protocols of a port. With `--listen-client-http-urls`, each port serves either gRPC or HTTP.
 */
export type Traffic = 'all' | 'grpc' | 'http';

export interface ListenPoint {
  /** The first URL of this address. */
  readonly url: MemberUrl;
  readonly serves: Traffic;
  /**
   * Whether the port accepts plaintext (`plain`), TLS (`secure`), or both. With both, the first
   * byte of a connection decides.
   */
  readonly plain: boolean;
  readonly secure: boolean;
}

/** One listener per address, in URL order. Throws CONFIG_INVALID if an address is in both lists. */
export function listenPoints(
  clientUrls: readonly MemberUrl[],
  httpUrls: readonly MemberUrl[],
): readonly ListenPoint[] {
  const points = new Map<string, ListenPoint>();
  const add = (url: MemberUrl, serves: Traffic): void => {
    const key = 'path' in url ? url.path : `${url.host}:${url.port}`;
    const existing = points.get(key);
    if (existing !== undefined && existing.serves !== serves) {
      throw new ConfigError(
        'CONFIG_INVALID',
        'cannot bind both --listen-client-urls and --listen-client-http-urls ' +
          `on the same url ${url.text}`,
      );
    }
    const secure = isSecure(url);
    points.set(key, {
      url: existing?.url ?? url,
      serves,
      plain: existing?.plain === true || !secure,
      secure: existing?.secure === true || secure,
    });
  };
  for (const url of clientUrls) add(url, httpUrls.length === 0 ? 'all' : 'grpc');
  for (const url of httpUrls) add(url, 'http');
  return [...points.values()];
}

export function isSecure({ scheme }: MemberUrl): boolean {
  return scheme === 'https' || scheme === 'unixs';
}
