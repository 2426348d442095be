/**
 * The listening ports of a member or grpc-proxy. Each port has its own TLS settings and handlers.
 * The HTTP/2 connections of all ports share their limits and are shut down together.
 *
 * ```ts
 * const ports = new ListeningPorts(config, logger);
 * const port = await ports.open({ points: listenPoints(urls, []), tls });
 * port.serve({ grpc, http });
 * ```
 */

import type { Server as HttpServer } from 'node:http';
import type { Socket } from 'node:net';
import type { Logger } from '../../base/ports/logger.ts';
import { type Http2Options, MemoryBudget } from '../../http2/index.ts';
import type { Config } from '../../member/config/config.ts';
import type { ListenPoint } from '../../member/config/listen-points.ts';
import { logTimers } from '../platform/logging/last-lines.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import { ClientListener, type ClientServers, type Probes } from './client-listener.ts';
import type { CallerKind } from './file-reserve.ts';
import { Http2Server } from './http2-server.ts';
import { RequestRouter, type RequestTargets } from './request-router.ts';
import { RejectionLog } from './tls/rejection-log.ts';
import type { ServerTls } from './tls/server-tls.ts';

const READ_HEADER_TIMEOUT_MS = 5 * 60 * 1000;
const HANDSHAKE_TIMEOUT_MS = 10 * 1000;

/** grpc-go's defaults, which etcd uses when the corresponding flags are 0. */
const PING_INTERVAL_MIN_DEFAULT_MS = 5 * 60 * 1000;
const KEEPALIVE_INTERVAL_DEFAULT_MS = 2 * 60 * 60 * 1000;
const KEEPALIVE_TIMEOUT_DEFAULT_MS = 20 * 1000;

/** The flags that configure HTTP/2 connections. */
export type Http2Flags = Pick<
  Config,
  | 'maxConcurrentStreams'
  | 'grpcKeepaliveMinTimeMs'
  | 'grpcKeepaliveIntervalMs'
  | 'grpcKeepaliveTimeoutMs'
>;

/** Settings shared by all ports. */
export type PortFlags = Http2Flags & Partial<Pick<Config, 'socketReuse'>>;

export interface PortOptions {
  /** The addresses to listen on, which share their handlers. May be empty. */
  readonly points: readonly ListenPoint[];
  /** Required if any of `points` uses TLS. */
  readonly tls: ServerTls | undefined;
  /** `peer` for the port that other members connect to. Defaults to `client`. */
  readonly callers?: CallerKind;
  /** False for a port whose connections another thread accepts. */
  readonly listens?: boolean;
}

export class ListeningPorts {
  readonly held: MemoryBudget;
  readonly #logger: Logger;
  readonly #reusesPort: boolean;
  readonly #http2: Http2Server;
  readonly #listeners: ClientListener[] = [];

  /** Its timer keeps the process alive until {@link close}, even if no port is ever opened. */
  constructor(flags: PortFlags, logger: Logger, held = new MemoryBudget()) {
    this.held = held;
    this.#logger = logger;
    this.#reusesPort = flags.socketReuse?.port === true;
    this.#http2 = new Http2Server(
      http2Options(flags),
      {
        clock: realClock,
        scheduler: realScheduler,
        onError: (error) => logger.contained('connection', error),
      },
      held,
    );
  }

  /**
   * Binds all `points`, or none and rejects with ListenError. Clients that connect early wait until
   * `serve` is called.
   */
  async open({
    points,
    tls,
    callers = 'client',
    listens = true,
  }: PortOptions): Promise<ListeningPort> {
    const logger = this.#logger;
    const listener = await ClientListener.open({
      points,
      tls,
      callers,
      listens,
      reusesPort: this.#reusesPort,
      readHeaderTimeoutMs: READ_HEADER_TIMEOUT_MS,
      handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
      logger,
      rejections: new RejectionLog(callers, { logger, clock: realClock, scheduler: logTimers }),
    });
    this.#listeners.push(listener);
    return new ListeningPort(listener, this.#http2, callers);
  }

  get http2Connections(): number {
    return this.#http2.connectionCount;
  }

  /** Stops listening. Established connections stay open. */
  stopAccepting(): void {
    for (const listener of this.#listeners) listener.stopAccepting();
  }

  /** Drains in-flight HTTP/2 requests for up to `graceMs`, then destroys all connections. */
  async close(graceMs: number): Promise<void> {
    await this.#http2.shutdown(graceMs);
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  dropConnections(): void {
    for (const listener of this.#listeners) void listener.close();
  }
}

/** A bound port. Clients can connect, but wait until {@link serve} is called. */
export class ListeningPort {
  readonly #listener: ClientListener;
  readonly #http2: Http2Server;
  readonly #callers: CallerKind;

  constructor(listener: ClientListener, http2: Http2Server, callers: CallerKind) {
    this.#listener = listener;
    this.#http2 = http2;
    this.#callers = callers;
  }

  /** The bound addresses, in the order of `points`. */
  get addresses(): ClientListener['addresses'] {
    return this.#listener.addresses;
  }

  /** Serves a connection that another thread accepted. `point` is an index into `points`. */
  adopt(socket: Socket, point: number): void {
    this.#listener.adopt(socket, point);
  }

  /** See {@link ClientListener.serveProbes}. */
  serveProbes(probes: Probes): void {
    this.#listener.serveProbes(probes);
  }

  /** Serves only HTTP/1 until {@link serve} is called. */
  serveProvisionally(http: HttpServer): void {
    this.#listener.serveProvisionally(http);
  }

  /** Starts serving HTTP and, if given, gRPC on the addresses configured for each. Call once. */
  serve({ grpc, http, divert, table }: RequestTargets & Omit<ClientServers, 'http2'>): void {
    const targets = { all: { grpc, http }, grpc: { grpc }, http: { http } };
    this.#listener.serve({
      http,
      divert,
      table,
      http2: (connection, from, serves) => {
        // A peer certificate's common name identifies a member, so it must not authenticate a user.
        const caller = this.#callers === 'peer' ? { ...from, clientCommonName: undefined } : from;
        this.#http2.injectConnection(connection, new RequestRouter(targets[serves], caller));
      },
    });
  }
}

/**
 * Converts flags to HTTP/2 options. As in etcd, 0 selects the default. If either
 * `--grpc-keepalive-interval` or `--grpc-keepalive-timeout` is 0, both use their defaults.
 */
export function http2Options(flags: Http2Flags): Http2Options {
  const isSet = flags.grpcKeepaliveIntervalMs > 0 && flags.grpcKeepaliveTimeoutMs > 0;
  return {
    maxConcurrentStreams: flags.maxConcurrentStreams,
    pingMinIntervalMs: flags.grpcKeepaliveMinTimeMs || PING_INTERVAL_MIN_DEFAULT_MS,
    keepaliveIntervalMs: isSet ? flags.grpcKeepaliveIntervalMs : KEEPALIVE_INTERVAL_DEFAULT_MS,
    keepaliveTimeoutMs: isSet ? flags.grpcKeepaliveTimeoutMs : KEEPALIVE_TIMEOUT_DEFAULT_MS,
  };
}
