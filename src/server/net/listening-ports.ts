/**
 * The ports that a process serves on, of a member or of a grpc-proxy. Each port has TLS and
 * handlers of its own; HTTP/2 connections have the same limits on all of them, and end together.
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
import type { Config } from '../config/config.ts';
import type { ListenPoint } from '../config/listen-points.ts';
import { logTimers } from '../platform/logging/last-lines.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import { ClientListener, type ClientServers } from './client-listener.ts';
import type { CallerKind } from './file-reserve.ts';
import { Http2Server } from './http2-server.ts';
import { RequestRouter, type RequestTargets } from './request-router.ts';
import { RejectionLog } from './tls/rejection-log.ts';
import type { ServerTls } from './tls/server-tls.ts';

const READ_HEADER_TIMEOUT_MS = 5 * 60 * 1000;
const HANDSHAKE_TIMEOUT_MS = 10 * 1000;

/** grpc-go's own settings, which hold in etcd where its flags are 0. */
const PING_INTERVAL_MIN_DEFAULT_MS = 5 * 60 * 1000;
const KEEPALIVE_INTERVAL_DEFAULT_MS = 2 * 60 * 60 * 1000;
const KEEPALIVE_TIMEOUT_DEFAULT_MS = 20 * 1000;

/** The flags that HTTP/2 connections heed. */
export type Http2Flags = Pick<
  Config,
  | 'maxConcurrentStreams'
  | 'grpcKeepaliveMinTimeMs'
  | 'grpcKeepaliveIntervalMs'
  | 'grpcKeepaliveTimeoutMs'
>;

/** Settings that hold for all ports alike. */
export type PortFlags = Http2Flags & Partial<Pick<Config, 'socketReuse'>>;

export interface PortOptions {
  /** Addresses that are served alike; none is allowed, and then nobody can connect. */
  readonly points: readonly ListenPoint[];
  /** Certificate and rules for the points that are secure; there if one is. */
  readonly tls: ServerTls | undefined;
  /** The kind of callers: other members (`peer`) or anybody else. */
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
      { clock: realClock, scheduler: realScheduler },
      held,
    );
  }

  /**
   * Listens on all points, or on none and rejects with ListenError. Clients that connect before the
   * port is told what to serve wait for that.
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

  /** Frees the addresses; open connections go on. */
  stopAccepting(): void {
    for (const listener of this.#listeners) listener.stopAccepting();
  }

  /** Lets running HTTP/2 requests end, for at most `graceMs`; then cuts every connection. */
  async close(graceMs: number): Promise<void> {
    await this.#http2.shutdown(graceMs);
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  dropConnections(): void {
    for (const listener of this.#listeners) void listener.close();
  }
}

/** An open port. Clients can connect to it, but wait until {@link serve} says what is served. */
export class ListeningPort {
  readonly #listener: ClientListener;
  readonly #http2: Http2Server;
  readonly #callers: CallerKind;

  constructor(listener: ClientListener, http2: Http2Server, callers: CallerKind) {
    this.#listener = listener;
    this.#http2 = http2;
    this.#callers = callers;
  }

  /** Where clients can connect, in the order of the points. */
  get addresses(): ClientListener['addresses'] {
    return this.#listener.addresses;
  }

  /** Serves a connection that another thread has accepted at the point with this number. */
  adopt(socket: Socket, point: number): void {
    this.#listener.adopt(socket, point);
  }

  /** See {@link ClientListener.serveProbes}. */
  serveProbes(http: HttpServer): void {
    this.#listener.serveProbes(http);
  }

  /** Serves HTTP/1 alone until {@link serve} is called. */
  serveProvisionally(http: HttpServer): void {
    this.#listener.serveProvisionally(http);
  }

  /** Begins to serve, once: gRPC if it is given, and HTTP, each where a point serves it. */
  serve({ grpc, http, divert }: RequestTargets & Omit<ClientServers, 'http2'>): void {
    const targets = { all: { grpc, http }, grpc: { grpc }, http: { http } };
    this.#listener.serve({
      http,
      divert,
      http2: (connection, from, serves) => {
        // The name in a certificate of a peer is that of a member, not of a user.
        const caller = this.#callers === 'peer' ? { ...from, clientCommonName: undefined } : from;
        this.#http2.injectConnection(connection, new RequestRouter(targets[serves], caller));
      },
    });
  }
}

/**
 * Limits and timers of HTTP/2 connections. As in etcd, 0 leaves the default in place, and either of
 * `--grpc-keepalive-interval` and `--grpc-keepalive-timeout` does that for both.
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
