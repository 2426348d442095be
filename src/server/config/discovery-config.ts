/** The service by which the first members of a cluster find one another, from its flags. */
import { ConfigError } from './errors.ts';
import type { FlagValues } from './flag-table.ts';
import { quoted } from './go-values.ts';
import type { ClientTls } from './tls-config.ts';
import { checkShownPair } from './tls-config.ts';

/**
 * A service with etcd's v2 API, or another etcd cluster, that keeps the list of this cluster's
 * members.
 */
export type DiscoveryConfig = V2DiscoveryConfig | V3DiscoveryConfig;

export interface V2DiscoveryConfig {
  readonly api: 'v2';
  /**
   * URL under which the service keeps the cluster. The ids of the cluster are made with it, too, so
   * that they differ from those of others.
   */
  readonly token: string;
}

export interface V3DiscoveryConfig {
  readonly api: 'v3';
  /** Name that the cluster has at the service. */
  readonly token: string;
  /** Endpoints of that cluster, at least one. */
  readonly endpoints: readonly string[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** Idle time before an endpoint is pinged; 0 for no pings. */
  readonly keepAliveTimeMs: number;
  readonly keepAliveTimeoutMs: number;
  /** Settings of TLS; undefined: only endpoints that ask for TLS by their URL get it. */
  readonly tls: ClientTls | undefined;
  readonly user: { readonly name: string; readonly password: string } | undefined;
}

/**
 * The service that the flags name; undefined for none. `values` has passed {@link checkDiscovery}.
 */
export function discoveryConfig(values: FlagValues): DiscoveryConfig | undefined {
  if (values.discovery !== '') return { api: 'v2', token: values.discovery };
  const endpoints = values['discovery-endpoints'];
  if (endpoints.length === 0) return undefined;
  return {
    api: 'v3',
    token: values['discovery-token'],
    endpoints,
    dialTimeoutMs: values['discovery-dial-timeout'] || DIAL_TIMEOUT_MS,
    requestTimeoutMs: values['discovery-request-timeout'],
    keepAliveTimeMs: values['discovery-keepalive-time'],
    keepAliveTimeoutMs: values['discovery-keepalive-timeout'],
    tls: tlsOf(values),
    user: userOf(values),
  };
}

/** Time to connect when the flag is 0, as Go's clients have it. */
const DIAL_TIMEOUT_MS = 20_000;

/** Throws CONFIG_INVALID, in etcd's words, for flags of discovery that do not go together. */
export function checkDiscovery(values: FlagValues): void {
  const endpoints = values['discovery-endpoints'];
  if (values['discovery-proxy'] !== '' && V3_FLAGS.some((name) => values[name].length > 0)) {
    throw invalid(
      'both v2 discovery settings (discovery, discovery-proxy) ' +
        `and v3 discovery settings (${V3_FLAGS.join(', ')}) are set`,
    );
  }
  if (values.discovery !== '' && !/^https?:\/\/[^/]/.test(values.discovery)) {
    throw invalid(`--discovery must be an http or https URL (set to ${quoted(values.discovery)})`);
  }
  if ((values['discovery-token'] === '') !== (endpoints.length === 0)) {
    throw invalid('both --discovery-token and --discovery-endpoints must be set');
  }
  if (endpoints.includes(''))
    throw invalid('--discovery-endpoints must not contain empty endpoints');
  checkShownPair(values['discovery-cert'], values['discovery-key']);
}

const V3_FLAGS = [
  'discovery-token',
  'discovery-endpoints',
  'discovery-cert',
  'discovery-key',
  'discovery-cacert',
  'discovery-user',
  'discovery-password',
] as const;

function tlsOf(values: FlagValues): ClientTls | undefined {
  const certFile = values['discovery-cert'];
  const trustedCaFile = values['discovery-cacert'];
  const verifiesServer = !values['discovery-insecure-skip-tls-verify'];
  const isPlain = values['discovery-insecure-transport'] && verifiesServer;
  if (isPlain && certFile === '' && trustedCaFile === '') return undefined;
  return {
    shown: certFile === '' ? undefined : { certFile, keyFile: values['discovery-key'] },
    trustedCaFile,
    serverName: '',
    verifiesServer,
  };
}

/** The user at the service: `--discovery-user` may hold `user:password`, or each has its flag. */
function userOf(values: FlagValues): V3DiscoveryConfig['user'] {
  const user = values['discovery-user'];
  const password = values['discovery-password'];
  if (user === '') return undefined;
  const colon = user.indexOf(':');
  return password === '' && colon >= 0
    ? { name: user.slice(0, colon), password: user.slice(colon + 1) }
    : { name: user, password };
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message);
}
