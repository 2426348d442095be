/** Validates the flags of `gateway start` as etcd does, and derives listen address and targets. */
import type { Logger } from '../../base/ports/logger.ts';
import type { TcpUrl } from '../../member/config/member-url.ts';
import type { NameResolver } from '../../member/config/name-resolver.ts';
import { hostAndPort } from '../../member/config/same-urls.ts';
import { LISTEN_ADDRESS_HINT } from '../../member/config/value-hints.ts';
import { type ClientDiscovery, discoverEndpoints } from '../../server/client/discover-endpoints.ts';
import type { Target } from './targets.ts';
import { TcpProxyError, type TcpProxyOptions } from './tcp-proxy.ts';

export interface TcpProxyConfig {
  /** Address to listen on: `host:port`. */
  readonly listenAddress: string;
  /** Cluster members as `host:port` or as URLs, of which only host and port are used. */
  readonly endpoints: readonly string[];
  /** Domain whose SRV records name the members. `endpoints` is the fallback if none is usable. */
  readonly discovery: ClientDiscovery | undefined;
  readonly retryDelayMs: number;
}

export interface TcpProxyConfigPorts {
  readonly names: NameResolver;
  readonly logger: Logger;
}

/** Default interval for retrying unreachable targets. */
const RETRY_DELAY_MS = 5 * 60 * 1000;

/** Rejects with TCP_PROXY_CONFIG, ClientError or TlsError. */
export async function tcpProxyOptions(
  config: TcpProxyConfig,
  ports: TcpProxyConfigPorts,
): Promise<TcpProxyOptions> {
  const targets = await targetsOf(config, ports);
  const { listenAddress, retryDelayMs } = config;
  const listen = splitHostPort(listenAddress);
  if (listen === undefined) {
    const error = invalid(`failed to validate listen address: ${listenAddress}`);
    throw Object.assign(error, { hint: LISTEN_ADDRESS_HINT });
  }
  await checkNoLoop(listen, { targets, listenAddress }, ports.names);
  if (targets.length === 0) throw invalid('no endpoints found');
  return {
    listenUrl: { scheme: 'http', ...listen, text: listenAddress },
    targets,
    retryDelayMs: retryDelayMs > 0 ? retryDelayMs : RETRY_DELAY_MS,
  };
}

async function targetsOf(
  { endpoints, discovery }: TcpProxyConfig,
  ports: TcpProxyConfigPorts,
): Promise<readonly Target[]> {
  const found = discovery === undefined ? [] : await discoverEndpoints(discovery, ports);
  if (found.length > 0) return found.map(({ target, ...record }) => ({ host: target, ...record }));
  return endpoints.map((endpoint) => {
    const address = splitHostPort(endpoint.replace(/^[a-z]+:\/\/([^/]+).*$/i, '$1'));
    if (address === undefined) throw invalid(`error parsing endpoint ${JSON.stringify(endpoint)}`);
    return { ...address, priority: 0, weight: 0 };
  });
}

type Address = Pick<TcpUrl, 'host' | 'port'>;

const PORT_MAX = 0xffff;

function splitHostPort(text: string): Address | undefined {
  const parts = /^(?:\[([^\]]*)\]|([^:[\]]*)):(\d{1,5})$/.exec(text);
  const port = Number(parts?.[3]);
  return parts === null || port > PORT_MAX ? undefined : { host: parts[1] ?? parts[2] ?? '', port };
}

/** Rejects a target that is the proxy itself, since connections would loop forever. */
async function checkNoLoop(
  listen: Address,
  {
    targets,
    listenAddress,
  }: { readonly targets: readonly Target[]; readonly listenAddress: string },
  names: NameResolver,
): Promise<void> {
  const own = await addressOf(listen.host, 'listen', names);
  for (const { host, port } of targets) {
    const address = await addressOf(host, 'endpoint', names);
    if (port !== listen.port || address !== own) continue;
    const hop = `${hostAndPort(host, port)}->${hostAndPort(address, port)}`;
    throw invalid(
      `SRV or endpoint (${hop}) should not resolve to the gateway listen addr (${listenAddress})`,
    );
  }
}

async function addressOf(
  host: string,
  whose: 'listen' | 'endpoint',
  names: NameResolver,
): Promise<string> {
  try {
    return await names.address(host);
  } catch (error) {
    throw new TcpProxyError('TCP_PROXY_CONFIG', `failed to resolve ${whose} host: ${host}`, error);
  }
}

function invalid(message: string): TcpProxyError {
  return new TcpProxyError('TCP_PROXY_CONFIG', message);
}
