/**
 * A member's peer, client and metrics ports. All are bound at startup, and each starts serving when
 * the member is ready for its traffic.
 */

import type { Server as HttpServer, RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import { defined } from '../../base/assert.ts';
import {
  type CallCounters,
  type CallRecorder,
  GrpcServer,
  type ServiceTable,
} from '../../grpc/index.ts';
import { MemoryBudget } from '../../http2/index.ts';
import type { Config } from '../../member/config/config.ts';
import {
  isSecure,
  type ListenPoint,
  listenPoints,
  type Traffic,
} from '../../member/config/listen-points.ts';
import { isLoopback, type MemberUrl } from '../../member/config/member-url.ts';
import type { CertificateFiles, TlsConfig } from '../../member/config/tls/tls-config.ts';
import type { NamedLogger } from '../platform/logging/logger.ts';
import { nodeGzip } from '../platform/node-gzip.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import { hostPort } from './connection-origin.ts';
import type { ConnectionTable } from './connection-table.ts';
import { isProbe } from './first-bytes.ts';
import { httpServer } from './http-server.ts';
import { type ListeningPort, ListeningPorts } from './listening-ports.ts';
import { onCleanPaths } from './request-target.ts';
import { CertificateExpiry, type CertificateSource } from './tls/certificate-expiry.ts';
import type { PeerTls } from './tls/peer-tls.ts';
import { ServerTls } from './tls/server-tls.ts';

/** The parts of the client port that other threads need to serve it, too. */
export interface ClientPortFacts {
  readonly http: HttpServer;
  /** The shared memory of the `MemoryBudget` that all threads use. */
  readonly held: SharedArrayBuffer;
  readonly certificate: CertificateFiles | undefined;
  /**
   * Returns to the listener a connection that `takes` claimed, but that no thread has read from.
   */
  readonly giveBack: (socket: Socket, point: number) => void;
}

/** Worker threads that serve client connections. */
export interface ClientThreads {
  /** Resolves when the threads that must start before the first client are ready. */
  open(port: ClientPortFacts): Promise<void>;
  /** Offers a new connection on listen address number `point`. True if a thread claims it. */
  takes(socket: Socket, point: number, port: ClientPortFacts): boolean;
  stopAccepting(): void;
  close(graceMs: number): Promise<void>;
}

/** A member's handlers for each of its ports. */
export interface PortHandlers {
  /**
   * The gRPC services of the client ports. As in etcd up to 3.5, the peer ports serve them too,
   * unless that would bypass client TLS.
   */
  readonly table: ServiceTable;
  /** Makes the HTTP server of the client ports, which may make gRPC calls itself. */
  readonly http: (grpc: GrpcServer) => HttpServer;
  /** HTTP on the ports of `--listen-metrics-urls`. */
  readonly metricsHttp: RequestListener;
  /** HTTP on the peer ports. */
  readonly peerHttp: RequestListener;
  readonly threads: ClientThreads;
  /** The connections that the main thread serves. */
  readonly connections: ConnectionTable;
  readonly counters: CallCounters;
  /** Records completed gRPC calls for request logging. */
  readonly record: CallRecorder;
  /** Called when a gRPC handler throws unexpectedly. The call fails with status Internal. */
  readonly onHandlerError: (error: unknown, path: string) => void;
}

interface OpenPorts {
  readonly all: ListeningPorts;
  readonly peer: ListeningPort;
  readonly client: ListeningPort;
  readonly certificate: CertificateFiles | undefined;
  readonly certificates: CertificateExpiry;
  /** Serves only metrics and health checks. Has no address without `--listen-metrics-urls`. */
  readonly metrics: ListeningPort;
  readonly console: ListeningPort;
}

/** Where a member listens. In `url.port`, 0 is replaced by the port that the system chose. */
export interface BoundPoints {
  readonly client: readonly ListenPoint[];
  readonly console: readonly ListenPoint[];
}

export class MemberListeners {
  readonly #config: Config;
  readonly #logger: NamedLogger;
  readonly #ports: OpenPorts;
  #grpc: GrpcServer | undefined;
  #threads: ClientThreads | undefined;
  #closed: Promise<void> | undefined;

  private constructor(config: Config, logger: NamedLogger, ports: OpenPorts) {
    this.#config = config;
    this.#logger = logger;
    this.#ports = ports;
  }

  get certificates(): CertificateExpiry {
    return this.#ports.certificates;
  }

  get clientBuffers(): MemoryBudget {
    return this.#ports.all.held;
  }

  /**
   * Loads the TLS files and binds all ports, or binds none and rejects with TlsError or
   * ListenError. Connections wait until their port starts serving.
   */
  static async open(config: Config, tls: PeerTls, logger: NamedLogger): Promise<MemberListeners> {
    logSocketReuse(config, logger);
    const held = new MemoryBudget(config.memory.shares.clientBuffers);
    const all = new ListeningPorts(config, logger, held);
    try {
      const points = clientPoints(config);
      const peer = await all.open({
        points: listenPoints(config.listenPeerUrls, []),
        tls: tls.accepting,
        callers: 'peer',
      });
      const consolePoints = listenPoints([], config.console.urls);
      const clientTls = await openClientTls(config, logger);
      const metricsTls = await openMetricsTls(config, logger);
      const sources = [...clientSources(clientTls ?? metricsTls), ...tls.certificateSources];
      return new MemberListeners(config, logger, {
        all,
        peer,
        client: await all.open({ points, tls: clientTls }),
        certificate: clientTls?.files,
        certificates: await CertificateExpiry.load(sources, realClock),
        console: await all.open({ points: consolePoints, tls: clientTls }),
        metrics: await all.open({
          points: listenPoints([], config.listenMetricsUrls),
          tls: metricsTls,
        }),
      });
    } catch (error) {
      await all.close(0);
      throw error;
    }
  }

  /** Responds to other members until {@link servePeers} is called. */
  servePeersWhileStarting(handler: RequestListener): void {
    this.#ports.peer.serveProvisionally(httpServer(handler));
  }

  /** Responds to HTTP/1 clients until {@link serveClients} is called. */
  serveClientsWhileStarting(handler: RequestListener): void {
    this.#ports.client.serveProvisionally(httpServer(handler));
  }

  /**
   * Responds on a port until it is served; no effect afterwards. On the client port, only `/livez` and
   * `/metrics` get a response.
   */
  serveProbes(port: 'client' | 'metrics', handler: RequestListener): void {
    const closing: RequestListener = (request, response) => {
      // The next request has to reach the handler of the running member.
      response.setHeader('Connection', 'close');
      handler(request, response);
    };
    const accepts = port === 'client' ? isProbe : () => true;
    this.#ports[port].serveProbes({ http: httpServer(onCleanPaths(closing)), accepts });
  }

  /** Starts serving peers, which must happen before clients can be served. Call once. */
  servePeers(handlers: PortHandlers): void {
    const { table, peerHttp, counters, record, onHandlerError } = handlers;
    const { maxRequestBytes } = this.#config;
    this.#grpc = new GrpcServer(
      table,
      { maxRequestBytes },
      {
        clock: realClock,
        scheduler: realScheduler,
        gzip: nodeGzip,
        counters,
        record,
        onHandlerError,
      },
    );
    const http = httpServer(onCleanPaths(peerHttp));
    const grpc = servesClientsOnPeerPorts(this.#config) ? this.#grpc : undefined;
    this.#ports.peer.serve({ grpc, http, table: handlers.connections });
  }

  /** Starts serving metrics and health checks, which show why clients still wait. Call once. */
  serveMetrics({ metricsHttp }: PortHandlers): void {
    this.#ports.metrics.serve({ http: httpServer(onCleanPaths(metricsHttp)) });
    for (const { text } of this.#config.listenMetricsUrls) {
      this.#logger.info('serving metrics', { address: text });
    }
  }

  /** Starts serving the console. Call once. */
  serveConsole(http: HttpServer): void {
    const { urls, access } = this.#config.console;
    this.#ports.console.serve({ http });
    for (const { text } of urls)
      this.#logger.info('serving the console', { address: text, access });
  }

  /** HTTP/2 connections of this thread. */
  get connections(): number {
    return this.#ports.all.http2Connections;
  }

  /** Starts serving clients. Call once, after {@link servePeers}. */
  async serveClients({ http, threads, connections }: PortHandlers): Promise<void> {
    const grpc = defined(this.#grpc, 'servePeers must be called before serveClients');
    const { all, client, certificate } = this.#ports;
    const giveBack = (socket: Socket, at: number): void => client.adopt(socket, at);
    const facts = { http: http(grpc), held: all.held.memory, certificate, giveBack };
    this.#threads = threads;
    await threads.open(facts);
    client.serve({
      grpc,
      http: facts.http,
      table: connections,
      divert: (socket, at) => threads.takes(socket, at, facts),
    });
  }

  /** Logs that clients are served, and where. */
  announce(): void {
    this.#logger.info('ready to serve client requests');
    logServing(clientPoints(this.#config), this.#ports.client, this.#logger);
  }

  get bound(): BoundPoints {
    return {
      client: withBoundPorts(clientPoints(this.#config), this.#ports.client),
      console: withBoundPorts(listenPoints([], this.#config.console.urls), this.#ports.console),
    };
  }

  /** Stops listening. Established connections stay open. */
  stopAccepting(): void {
    this.#ports.all.stopAccepting();
    this.#threads?.stopAccepting();
  }

  /** Stops listening, and destroys this thread's connections without a GOAWAY. */
  dropConnections(): void {
    this.#ports.all.dropConnections();
  }

  /** Drains in-flight calls for up to `graceMs`, then destroys all connections. Idempotent. */
  close(graceMs: number): Promise<void> {
    this.#closed ??= Promise.all([
      this.#ports.all.close(graceMs),
      this.#threads?.close(graceMs),
    ]).then(() => this.#grpc?.close());
    return this.#closed;
  }
}

/** True only if the peer ports are at least as well protected as the client ports. */
export function servesClientsOnPeerPorts(config: Config): boolean {
  const { listenClientUrls, listenPeerUrls, clientTls, peerTls } = config;
  // The peer ports are served before `--root-password-file` has enabled authentication.
  if (config.rootPasswordFile !== '') return false;
  // A client URL does not justify serving clients on a peer URL that more callers can reach.
  const peerReach = Math.max(...listenPeerUrls.map(reachOf));
  const comparable = listenClientUrls.filter((url) => reachOf(url) >= peerReach);
  if (comparable.length === 0) return false;
  if (!comparable.every(isSecure)) return true;
  const hasClientMtls = clientTls?.requiresClientCert === true;
  const hasPeerMtls = peerTls.accepting?.requiresClientCert === true;
  if (!listenPeerUrls.every(isSecure) || (hasClientMtls && !hasPeerMtls)) return false;
  return RESTRICTIONS.every((has) => !has(clientTls) || has(peerTls.accepting));
}

/** The ways in which a port rejects some of the certificates that its CA has signed. */
const RESTRICTIONS: readonly ((tls: TlsConfig | undefined) => boolean)[] = [
  (tls) => tls !== undefined && tls.crlFile !== '',
  (tls) => tls !== undefined && tls.allowedCommonNames.length + tls.allowedHostnames.length > 0,
];

/** Who can connect: 0 for the users that a socket's file admits, 1 for all local users, 2 for other hosts. */
function reachOf(url: MemberUrl): number {
  if ('path' in url) return 0;
  return isLoopback(url) ? 1 : 2;
}

function logSocketReuse({ socketReuse }: Config, logger: NamedLogger): void {
  const { address, port } = socketReuse;
  if (!address && !port) return;
  logger.info('configuring socket options', { 'reuse-address': address, 'reuse-port': port });
}

function clientPoints({ listenClientUrls, listenClientHttpUrls }: Config): readonly ListenPoint[] {
  return listenPoints(listenClientUrls, listenClientHttpUrls);
}

function withBoundPorts(
  points: readonly ListenPoint[],
  { addresses }: ListeningPort,
): ListenPoint[] {
  return points.map((point, at) => {
    const address = addresses[at];
    if (typeof address !== 'object') return point;
    return { ...point, url: { ...point.url, port: address.port } };
  });
}

/** As in etcd, `--auto-tls` generates a certificate even if no port uses TLS. */
export async function openClientTls(
  config: Config,
  logger: NamedLogger,
): Promise<ServerTls | undefined> {
  const { clientTls } = config;
  if (clientTls === undefined) return undefined;
  const isUsed =
    clientPoints(config).some(({ secure }) => secure) || config.console.urls.some(isSecure);
  if (!isUsed && clientTls.certificate.from === 'files') return undefined;
  const tls = await ServerTls.open(clientTls, logger);
  logger.info('starting with client TLS', {
    'tls-info': tls.describe(),
    'cipher-suites': clientTls.cipherSuites,
  });
  return tls;
}

/** The client TLS settings, plus the client address check that etcd adds on metrics ports. */
export async function openMetricsTls(
  { clientTls, listenMetricsUrls }: Config,
  logger: NamedLogger,
): Promise<ServerTls | undefined> {
  if (clientTls === undefined || !listenMetricsUrls.some(isSecure)) return undefined;
  return ServerTls.open({ ...clientTls, verifiesAddress: true }, logger);
}

function clientSources(tls: ServerTls | undefined): CertificateSource[] {
  const sources = [
    { use: 'cert', file: tls?.files.certFile ?? '' },
    { use: 'trusted-ca', file: tls?.config.trustedCaFile ?? '' },
  ] as const;
  return sources.filter(({ file }) => file !== '');
}

const TRAFFIC_NAMES: Readonly<Record<Traffic, string>> = {
  all: 'grpc+http',
  grpc: 'grpc',
  http: 'http',
};

/** Logs each client address, the traffic that it serves, and whether it uses TLS. */
function logServing(
  points: readonly ListenPoint[],
  { addresses }: ListeningPort,
  logger: NamedLogger,
): void {
  for (const [at, { serves, plain, secure }] of points.entries()) {
    const address = addresses[at];
    const fields = {
      traffic: TRAFFIC_NAMES[serves],
      address: typeof address === 'object' ? hostPort(address.address, address.port) : address,
    };
    if (plain) {
      const message = 'serving client traffic insecurely; this is strongly discouraged!';
      logger.info(message, fields);
    }
    if (secure) logger.info('serving client traffic securely', fields);
  }
}
