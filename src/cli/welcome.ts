/** The three plain lines that `npm start` prints on a terminal: address, etcdctl command, console. */
import { resolve } from 'node:path';
import { defined } from '../base/assert.ts';
import { shellQuote } from '../base/shell-quote.ts';
import type { Config } from '../member/config/config.ts';
import { CONSOLE_URL } from '../member/config/flags/console.ts';
import type { ListenPoint } from '../member/config/listen-points.ts';
import type { RunInvocation } from '../member/config/load-config.ts';
import { hostAndPort } from '../member/config/same-urls.ts';
import type { BoundPoints } from '../server/net/member-listeners.ts';
import type { CommandHost } from './command-host.ts';

export interface MemberAccess extends BoundPoints {
  readonly isAuthEnabled: boolean;
}

/**
 * Whether this package's own `npm start` runs on a terminal. A terminal alone is not enough: under
 * `docker run -t`, or in a pod with `tty: true`, it feeds a collector that expects only JSON.
 */
export function wantsWelcome({ hasTerminal, environment }: CommandHost): boolean {
  const { npm_package_name: name, npm_lifecycle_event: script } = environment;
  return hasTerminal && name === 'etcd-ts' && script === 'start';
}

export function welcomeText(
  { config, file }: Pick<RunInvocation, 'config' | 'file'>,
  access: MemberAccess,
): string {
  const grpc = access.client.filter(({ serves }) => serves !== 'http');
  const point = defined(simplest(grpc), 'a member must have a client URL');
  const endpoint = endpointOf(point, config);
  const flags = [
    `--endpoints=${shellQuote(endpoint)}`,
    ...(point.plain ? [] : tlsFlags(config)),
    ...(access.isAuthEnabled ? ['--user=root'] : []),
  ];
  return (
    `etcd-ts is ready at ${endpoint}${isWildcard(point) ? ' (listening on all addresses)' : ''}\n` +
    `Try it:  etcdctl ${flags.join(' ')} put greeting hello\n` +
    `Console: ${consoleText(access.console, config, file)}\n`
  );
}

function consoleText(points: readonly ListenPoint[], config: Config, file: string): string {
  // Browsers cannot open a unix socket.
  const point = simplest(points.filter(({ url }) => 'host' in url)) ?? points[0];
  if (point !== undefined) return endpointOf(point, config);
  // With a configuration file, flags are ignored.
  const step = file === '' ? 'restart with --console' : `add "console: true" to ${file}, restart`;
  return `${step}, then open ${CONSOLE_URL}`;
}

/** Prefers an address that needs no certificates. */
function simplest(points: readonly ListenPoint[]): ListenPoint | undefined {
  return points.find(({ plain }) => plain) ?? points[0];
}

/** A URL that a client on this machine can connect to, from any working directory. */
export function endpointOf(point: ListenPoint, { advertiseClientUrls }: Config): string {
  const { url, plain } = point;
  if ('path' in url) return `${plain ? 'unix' : 'unixs'}://${resolve(url.path)}`;
  const host = isWildcard(point) ? 'localhost' : url.host;
  if (plain) return `http://${hostAndPort(host, url.port)}`;
  // A certificate is issued for the advertised name, and not always for the listen address.
  const advertised = advertiseClientUrls.find(
    (other) => other.scheme === 'https' && other.port === url.port && !isWildcard({ url: other }),
  );
  return advertised?.text ?? `https://${hostAndPort(host, url.port)}`;
}

function isWildcard({ url }: Pick<ListenPoint, 'url'>): boolean {
  return 'host' in url && (url.host === '0.0.0.0' || url.host === '::');
}

function tlsFlags({ clientTls }: Config): string[] {
  const { certificate, requiresClientCert } = defined(
    clientTls,
    'a TLS port must have a certificate',
  );
  // etcdctl accepts the server's own certificate as its CA. The flags do not name the issuer.
  const trust =
    certificate.from === 'files'
      ? [`--cacert=${shellQuote(resolve(certificate.certFile))}`]
      : ['--insecure-transport=false', '--insecure-skip-tls-verify'];
  return requiresClientCert ? [...trust, '--cert=CLIENT.crt', '--key=CLIENT.key'] : trust;
}
