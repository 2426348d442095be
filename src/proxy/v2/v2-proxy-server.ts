/** Runs the v2 proxy in a process: listeners, TLS and member list refresh. */
import { resolve } from 'node:path';
import { CallCounters, GrpcServer } from '../../grpc/index.ts';
import type { Config } from '../../member/config/config.ts';
import { listenPoints } from '../../member/config/listen-points.ts';
import type { NameResolver } from '../../member/config/name-resolver.ts';
import { clientDialTls } from '../../server/client/dial-tls.ts';
import { type DialTls, PeerAgents } from '../../server/client/peer-agents.ts';
import { discoverMembers } from '../../server/discovery/discover.ts';
import { MetricsPage } from '../../server/metrics-page/metrics-page.ts';
import { processSeries, runtimeSeries } from '../../server/metrics-page/process-series.ts';
import { httpServer } from '../../server/net/http-server.ts';
import { type ListeningPort, ListeningPorts } from '../../server/net/listening-ports.ts';
import { PeerTls } from '../../server/net/tls/peer-tls.ts';
import { ServerTls } from '../../server/net/tls/server-tls.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { dnsResolver } from '../../server/platform/dns/dns-resolver.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import { nodeGzip } from '../../server/platform/node-gzip.ts';
import { realClock, realRandom, realScheduler } from '../../server/platform/real-ports.ts';
import { ClusterFile } from './cluster-file.ts';
import { Endpoints } from './endpoints.ts';
import { firstPeers } from './first-peers.ts';
import { Forwarder } from './forwarder.ts';
import { MemberList } from './member-list.ts';
import { proxyHandler } from './proxy-handler.ts';
import { ProxyMeters } from './proxy-meters.ts';
import { proxyDirectory } from './role.ts';

/** Idle connections that are kept to each member, as many as etcd's proxy keeps. */
const IDLE_CONNECTIONS = 128;

export class V2ProxyServer {
  /** Never rejects: a running proxy has no fatal errors. */
  readonly failed: Promise<never> = new Promise(() => {});
  readonly #config: Config;
  readonly #logger: NamedLogger;
  readonly #ports: ListeningPorts;
  readonly #endpoints: Endpoints;
  /** Rejects every gRPC call, so that v3 clients do not hang: only HTTP/1 is forwarded. */
  readonly #grpc: GrpcServer;
  #port: ListeningPort | undefined;
  #agents: PeerAgents | undefined;
  #members: MemberList | undefined;

  /**
   * Resolves once clients are served, even if no member responds. With a discovery service, first
   * waits until all members have registered. Rejects with the startup error.
   */
  static async start(
    config: Config,
    logger: NamedLogger,
    names: NameResolver = dnsResolver,
  ): Promise<V2ProxyServer> {
    const proxy = new V2ProxyServer(config, logger);
    try {
      await proxy.#start(names);
      return proxy;
    } catch (error) {
      await proxy.stop();
      throw error;
    }
  }

  private constructor(config: Config, logger: NamedLogger) {
    this.#config = config;
    this.#logger = logger;
    this.#ports = new ListeningPorts(config, logger);
    const ports = { clock: realClock, random: realRandom, logger };
    this.#endpoints = new Endpoints(config.v2Proxy.failureWaitMs, ports);
    this.#grpc = new GrpcServer(new Map(), config, {
      clock: realClock,
      scheduler: realScheduler,
      gzip: nodeGzip,
      counters: new CallCounters({ hasExtensiveMetrics: false }),
      onHandlerError: (error, path) => logger.contained('request', error, { path }),
    });
  }

  announce(): void {
    this.#logger.info('ready to proxy client requests', { addresses: this.#port?.addresses });
  }

  /** Closes the listeners and aborts in-flight requests, since watches might never complete. */
  async stop(): Promise<void> {
    this.#members?.stop();
    this.#ports.stopAccepting();
    await this.#ports.close(0);
    this.#grpc.close();
    this.#agents?.destroy();
  }

  async #start(names: NameResolver): Promise<void> {
    const { clientTls, listenClientUrls, listenClientHttpUrls, peerTls, v2Proxy } = this.#config;
    const logger = this.#logger;
    logger.info('v2 API proxy starting', { proxy: v2Proxy.mode });
    const tls = clientTls && (await ServerTls.open(clientTls, logger));
    const points = listenPoints([...listenClientUrls, ...listenClientHttpUrls], []);
    this.#port = await this.#ports.open({ points, tls });
    const peerDialer = await PeerTls.open(peerTls, logger);
    this.#agents = new PeerAgents(await memberTls(tls, peerDialer, logger), {
      keepAlive: true,
      maxFreeSockets: IDLE_CONNECTIONS,
    });
    this.#members = await this.#memberList(peerDialer, names);
    this.#port.serve({ grpc: this.#grpc, http: httpServer(this.#handler(this.#agents)) });
    this.#members.start();
  }

  async #memberList(tls: PeerTls, names: NameResolver): Promise<MemberList> {
    const logger = this.#logger;
    const file = new ClusterFile(
      new NodeFileSystem(),
      proxyDirectory(resolve(this.#config.dataDir)),
    );
    const peerUrls = await firstPeers(this.#config, {
      file,
      names,
      discover: (service) => discoverMembers(service, logger.named('discovery')),
      logger,
    });
    return new MemberList(peerUrls, this.#config.v2Proxy.refreshIntervalMs, {
      remote: new HttpRemoteCluster(tls.connect),
      endpoints: this.#endpoints,
      file,
      scheduler: realScheduler,
      logger,
    });
  }

  #handler(agents: PeerAgents): ReturnType<typeof proxyHandler> {
    const { v2Proxy } = this.#config;
    const endpoints = this.#endpoints;
    const meters = new ProxyMeters(realClock);
    const ports = { endpoints, agents, meters, scheduler: realScheduler };
    return proxyHandler({
      endpoints,
      forwarder: new Forwarder(v2Proxy, ports),
      metrics: new MetricsPage([meters.series, processSeries(), runtimeSeries()]),
      isReadonly: v2Proxy.mode === 'readonly',
    });
  }
}

/**
 * The proxy presents its server certificate to members, and trusts the same CAs as for clients.
 * Without a server certificate it uses the peer TLS settings. Rejects with TlsError.
 */
async function memberTls(
  own: ServerTls | undefined,
  peerTls: PeerTls,
  logger: NamedLogger,
): Promise<DialTls> {
  if (own === undefined) return peerTls.connect;
  const { trustedCaFile, certificate } = own.config;
  const isVerifiable = certificate.from === 'files';
  const rules = { trustedCaFile, serverName: '', verifiesServer: isVerifiable };
  return clientDialTls({ ...rules, shown: own.files }, logger);
}
