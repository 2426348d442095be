/**
 * Connects a proxy to its cluster: finds the endpoints, sets up TLS, and makes the client for all
 * calls.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { CodedError } from '../../base/coded-error.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import type { DialTlsConfig } from '../../member/config/tls/peer-tls-config.ts';
import { ClusterService } from '../../pb/index.ts';
import { ClusterClient } from '../../server/client/cluster-client.ts';
import { discoverEndpoints } from '../../server/client/discover-endpoints.ts';
import { type DialTls, PeerAgents } from '../../server/client/peer-agents.ts';
import { requestPeer } from '../../server/client/peer-request.ts';
import type { MetricsSource } from '../../server/http/metrics.ts';
import { PeerTls } from '../../server/net/tls/peer-tls.ts';
import { commonName } from '../../server/net/tls/subject-names.ts';
import { dnsResolver } from '../../server/platform/dns/dns-resolver.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import type { ClusterConfig } from './proxy-config.ts';
import { ask, type Upstream } from './upstream.ts';

/** gRPC's minimum connect timeout. */
const DIAL_TIMEOUT_MS = 20_000;
const SYNC_TIMEOUT_MS = 5000;
const METRICS_TIMEOUT_MS = 5000;

/**
 * The proxy's client certificate has a common name. Members with `--client-cert-auth` would
 * authenticate every client of the proxy as that user.
 */
export type ProxyErrorCode = 'PROXY_NAMED_CERTIFICATE';

/** Thrown when a proxy cannot start. */
export class ProxyError extends CodedError<ProxyErrorCode> {
  override readonly name = 'ProxyError';

  constructor(code: ProxyErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

export class ClusterLink {
  readonly client: ClusterClient;
  readonly metrics: MemberMetricsSource;
  readonly #sync: Timer | undefined;

  /** Does not wait for a connection. Throws TlsError, ClientError or ProxyError. */
  static async open(config: ClusterConfig, logger: NamedLogger): Promise<ClusterLink> {
    const tls = config.tls && (await dialTls(config.tls, logger));
    const endpoints = await findEndpoints(config, { names: dnsResolver, logger });
    return new ClusterLink(config, endpoints, { tls, logger });
  }

  private constructor(
    config: ClusterConfig,
    endpoints: readonly string[],
    { tls, logger }: { readonly tls: DialTls | undefined; readonly logger: NamedLogger },
  ) {
    const { keepAlive, responseBytesMax, syncIntervalMs } = config;
    this.client = new ClusterClient(
      {
        endpoints,
        tls,
        keepAlive,
        dialTimeoutMs: DIAL_TIMEOUT_MS,
        messageBytesMax: responseBytesMax,
        waitForReady: 'always',
        waitingBytesMax: config.waitingBytesMax,
        checksHealth: true,
      },
      { clock: realClock, scheduler: realScheduler, logger },
    );
    this.metrics = new MemberMetricsSource(endpoints[0] ?? '', tls);
    if (syncIntervalMs === 0) return;
    let known = endpoints.join();
    const use = (found: readonly string[]): void => {
      if (found.length === 0) return;
      this.client.useEndpoints(found);
      if (found.join() === known) return;
      known = found.join();
      // etcd logs this at debug level, but its gRPC library logs endpoint changes at info level.
      logger.info('set etcd endpoints by autoSync', { endpoints: found });
    };
    this.#sync = realScheduler.every(syncIntervalMs, () => {
      membersEndpoints(this.client)
        .then(use)
        .catch((error: unknown) => logger.warn('Auto sync endpoints failed.', { error }));
    });
  }

  close(): void {
    this.#sync?.cancel();
    this.client.close();
    this.metrics.close();
  }
}

async function dialTls(config: DialTlsConfig, logger: NamedLogger): Promise<DialTls> {
  if (config.shown !== undefined) requireNoCommonName(config.shown.certFile);
  if (!config.verifiesServer) {
    logger.warn(
      '--insecure-skip-tls-verify was given: the certificates of members are not verified. ' +
        'This option should be enabled only for testing purposes.',
    );
  }
  const tls = await PeerTls.open({ accepting: undefined, dialling: config }, logger);
  return tls.connect;
}

/** Rejects a certificate with a common name: see PROXY_NAMED_CERTIFICATE. */
function requireNoCommonName(certFile: string): void {
  const name = commonName(new X509Certificate(readFileSync(certFile)));
  if (name === '') return;
  const message = `cert has non empty Common Name (${name}): ${certFile}`;
  throw new ProxyError('PROXY_NAMED_CERTIFICATE', message);
}

/**
 * The endpoints from DNS SRV records (`--discovery-srv`), or else the configured endpoints. Rejects
 * as {@link discoverEndpoints} does.
 */
export async function findEndpoints(
  { endpoints, discovery }: Pick<ClusterConfig, 'endpoints' | 'discovery'>,
  ports: Parameters<typeof discoverEndpoints>[1],
): Promise<readonly string[]> {
  if (discovery === undefined) return endpoints;
  const found = await discoverEndpoints(discovery, ports);
  return found.length === 0 ? endpoints : found.map(({ url }) => url);
}

/** The client URLs of all voting members that have started. */
async function membersEndpoints(upstream: Upstream): Promise<readonly string[]> {
  const options = { timeoutMs: SYNC_TIMEOUT_MS, isRepeatable: true };
  const { members } = await ask(upstream, ClusterService.methods.MemberList, {}, options);
  return members
    .filter(({ name, isLearner }) => name !== '' && !isLearner)
    .flatMap(({ clientURLs }) => clientURLs);
}

/** Fetches `/metrics` of a member, for monitoring that reaches the proxy but not the members. */
class MemberMetricsSource implements MetricsSource {
  readonly #url: string;
  readonly #agents: PeerAgents;

  /** `endpoint` may lack a scheme: it is https when there is `tls`. */
  constructor(endpoint: string, tls: DialTls | undefined) {
    const scheme = tls === undefined ? 'http' : 'https';
    this.#url = /^\w+:\/\//.test(endpoint) ? endpoint : `${scheme}://${endpoint}`;
    this.#agents = new PeerAgents(tls);
  }

  async text(): Promise<string> {
    const { body } = await requestPeer(
      { peerURL: this.#url, path: '/metrics', method: 'GET', timeoutMs: METRICS_TIMEOUT_MS },
      this.#agents,
    );
    return body.toString();
  }

  close(): void {
    this.#agents.destroy();
  }
}
