/** Runs the gRPC proxy in a process: listeners, cluster connection, health and metrics. */
import type { RequestListener } from 'node:http';
import { CallCounters, GrpcServer } from '../../grpc/index.ts';
import { goSeries } from '../../server/metrics-page/go-series.ts';
import { grpcSeries } from '../../server/metrics-page/grpc-series.ts';
import { MetricsPage } from '../../server/metrics-page/metrics-page.ts';
import { processSeries, runtimeSeries } from '../../server/metrics-page/process-series.ts';
import { httpServer } from '../../server/net/http-server.ts';
import { type ListeningPort, ListeningPorts } from '../../server/net/listening-ports.ts';
import { onCleanPaths } from '../../server/net/request-target.ts';
import { ServerTls } from '../../server/net/tls/server-tls.ts';
import { ownHostName } from '../../server/platform/dns/default-host.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import { nodeGzip } from '../../server/platform/node-gzip.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import { readProblem, watchProblem } from './cluster-health.ts';
import { ClusterLink } from './cluster-link.ts';
import { Proxy } from './proxy.ts';
import type { ProxyConfig } from './proxy-config.ts';
import { proxyHttpHandler } from './proxy-http.ts';
import { proxySeries } from './proxy-series.ts';

const TIME = { clock: realClock, scheduler: realScheduler };
/** Time that in-flight calls get to complete during shutdown. */
const SHUTDOWN_GRACE_MS = 2000;

/** The proxy's client listeners and its connection to the cluster. */
interface ProxyConnections {
  readonly ports: ListeningPorts;
  readonly port: ListeningPort;
  readonly cluster: ClusterLink;
}

export class ProxyServer {
  /** Rejects on a fatal error, after which the process must exit. */
  readonly failed: Promise<never> = new Promise(() => {});
  readonly announce: () => void;
  readonly #ports: ListeningPorts;
  readonly #cluster: ClusterLink;
  readonly #proxy: Proxy;
  readonly #grpc: GrpcServer;

  /** Resolves once clients are served, even if the cluster is not reachable yet. */
  static async start(config: ProxyConfig, logger: NamedLogger): Promise<ProxyServer> {
    const { points, tls } = config;
    const ports = new ListeningPorts(config, logger);
    try {
      const port = await ports.open({ points, tls: tls && (await ServerTls.open(tls, logger)) });
      const cluster = await ClusterLink.open(config.cluster, logger);
      return new ProxyServer(config, logger, { ports, port, cluster });
    } catch (error) {
      await ports.close(0);
      throw error;
    }
  }

  private constructor(
    config: ProxyConfig,
    logger: NamedLogger,
    { ports, port, cluster }: ProxyConnections,
  ) {
    this.#ports = ports;
    this.#cluster = cluster;
    this.#proxy = new Proxy(
      { ...config.proxy, hostName: ownHostName() },
      { ...TIME, upstream: cluster.client, logger },
    );
    const counters = new CallCounters({ hasExtensiveMetrics: false });
    const onHandlerError = (error: unknown, path: string): void =>
      logger.contained('request', error, { path });
    const scope = { ...TIME, gzip: nodeGzip, counters, onHandlerError };
    this.#grpc = new GrpcServer(this.#proxy.table, config.cluster, scope);
    port.serve({ grpc: this.#grpc, http: httpServer(onCleanPaths(this.#httpHandler(counters))) });
    this.announce = () => logger.info('started gRPC proxy', { addresses: port.addresses });
    this.#proxy.start();
  }

  /** Closes long-lived streams such as watches, deregisters the proxy, and drains other calls. */
  async stop(): Promise<void> {
    this.#ports.stopAccepting();
    await this.#proxy.stop();
    await this.#ports.close(SHUTDOWN_GRACE_MS);
    this.#grpc.close();
    this.#cluster.close();
  }

  #httpHandler(counters: CallCounters): RequestListener {
    const { client, metrics } = this.#cluster;
    return proxyHttpHandler({
      clusterHealth: () => readProblem(client),
      proxyHealth: async () =>
        (await readProblem(client)) ?? (await watchProblem(client, realScheduler)),
      clusterMetrics: metrics,
      proxyMetrics: new MetricsPage([
        proxySeries(this.#proxy),
        grpcSeries(this.#proxy.table, counters),
        processSeries(),
        runtimeSeries(),
        goSeries(),
      ]),
    });
  }
}
