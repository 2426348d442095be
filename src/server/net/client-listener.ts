/**
 * Accepts connections and dispatches each to the HTTP/2 or HTTP/1 server. The protocol is detected
 * by ALPN with TLS, and otherwise by peeking at the first bytes.
 */

import type { Server as HttpServer, IncomingMessage } from 'node:http';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { assert, defined } from '../../base/assert.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { type Timer } from '../../base/ports/scheduler.ts';
import type { ListenPoint, Traffic } from '../../member/config/listen-points.ts';
import { socketTimeout } from '../platform/real-ports.ts';
import { type ConnectionOrigin, remoteAddress, setOrigin } from './connection-origin.ts';
import type { ConnectionTable } from './connection-table.ts';
import type { CallerKind } from './file-reserve.ts';
import { type HttpVersion, httpVersion, isTlsHandshake, readFirst } from './first-bytes.ts';
import { listenOn } from './listen-on.ts';
import type { Hosts } from './tls/client-certificate.ts';
import { NOT_TLS, TIMED_OUT } from './tls/handshake-failure.ts';
import type { RejectionLog } from './tls/rejection-log.ts';
import type { ServerTls } from './tls/server-tls.ts';
import { TlsAcceptor } from './tls/tls-acceptor.ts';

export interface Probes {
  readonly http: HttpServer;
  /** Undefined while more bytes are needed. */
  readonly accepts: (first: Buffer) => boolean | undefined;
}

export interface ClientListenerOptions {
  /** The addresses to listen on; port 0 takes any free port. */
  readonly points: readonly ListenPoint[];
  /** Required if any of `points` uses TLS. */
  readonly tls: ServerTls | undefined;
  /**
   * How long a connection may take to send the HTTP/2 preface or a whole HTTP/1 request header;
   * then it is closed.
   */
  readonly readHeaderTimeoutMs: number;
  /**
   * How long a TLS handshake may take: from its first byte, or, on an address with TLS only, from
   * the moment the client connects.
   */
  readonly handshakeTimeoutMs: number;
  readonly callers: CallerKind;
  /** Whether to listen with SO_REUSEPORT. */
  readonly reusesPort?: boolean;
  /** False for a listener that gets its connections from another one, by `adopt`. */
  readonly listens?: boolean;
  /** Logs accept errors, unusable TLS files, and the exceptions that the HTTP/1 servers catch. */
  readonly logger: Logger;
  readonly rejections: RejectionLog;
  /** DNS resolver for verifying client addresses. Defaults to the system's. */
  readonly hosts?: Hosts | undefined;
}

/** The servers that a listener hands its connections to. */
export interface ClientServers {
  /** Takes connections that speak HTTP/2. */
  readonly http2: (connection: Socket, from: ConnectionOrigin, serves: Traffic) => void;
  /** Takes all other connections; need not listen itself. */
  readonly http: HttpServer;
  /** Keeps track of the connections, from the moment that their protocol is known. */
  readonly table?: Pick<ConnectionTable, 'add'> | undefined;
  /** Called before any read, with the index into `points`. Returns true if it takes the socket. */
  readonly divert?: ((connection: Socket, point: number) => boolean) | undefined;
}

/** One address that is listened on. */
interface Port {
  readonly point: ListenPoint;
  readonly tls: TlsAcceptor | undefined;
  /** Used while probes are served: it prefers HTTP/1.1, which gRPC clients do not offer. */
  readonly probeTls: TlsAcceptor | undefined;
}

/** A connection's origin, and the kind of traffic that its listen address serves. */
interface ConnectionInfo {
  readonly from: ConnectionOrigin;
  readonly serves: Traffic;
}

export class ClientListener {
  readonly #options: ClientListenerOptions;
  readonly #servers: Server[] = [];
  readonly #ports: Port[] = [];
  /** Each has a timer until it is closed; see {@link limitLaterHeaders}. */
  readonly #httpServers: HttpServer[] = [];
  /** All open sockets. A TLS connection has two entries: the raw socket and the TLS socket. */
  readonly #sockets = new Set<Socket>();
  /** Connections whose first request header is incomplete, each with its timeout timer. */
  readonly #deadlines = new Map<Socket, Timer>();
  /** Connections accepted before {@link serve}, from which nothing has been read yet. */
  readonly #early = new Map<Socket, Port>();
  /** Set by {@link serve}. */
  #targets: ClientServers | undefined;
  /** Set from {@link serveProbes} until {@link serve}. */
  #probes: Probes | undefined;
  /** Non-probe connections that wait for {@link serve}, each with its dispatch callback. */
  readonly #parked = new Map<Socket, () => void>();
  #isProvisional = false;
  #isAccepting = true;

  private constructor(options: ClientListenerOptions) {
    this.#options = options;
  }

  /**
   * Binds all addresses, or none and throws {@link ListenError}. Connections are accepted but not
   * read until {@link serve}, so early clients wait.
   */
  static async open(options: ClientListenerOptions): Promise<ClientListener> {
    const listener = new ClientListener(options);
    try {
      for (const point of options.points) await listener.#listen(point);
    } catch (error) {
      await listener.close();
      throw error;
    }
    return listener;
  }

  /** The bound addresses in the order of `points`; a path for a unix socket. */
  get addresses(): readonly (AddressInfo | string)[] {
    return this.#servers.map((server) => server.address()).filter((address) => address !== null);
  }

  /** Serves only HTTP/1 until {@link serve} is called. */
  serveProvisionally(http: HttpServer): void {
    this.#setTargets({ http, http2: (connection) => connection.destroy() });
    this.#isProvisional = true;
  }

  /**
   * Until {@link serve} is called, hands the HTTP/1 connections whose first bytes `probes` accepts
   * to its server, which must close them after it. All others still wait, but they have
   * been read from, and so can no longer be diverted.
   */
  serveProbes(probes: Probes): void {
    if (this.#targets !== undefined && !this.#isProvisional) return;
    this.#probes = probes;
    this.#attachHttp(probes.http);
  }

  /** Starts dispatching connections, beginning with those that are already waiting. */
  serve(servers: ClientServers): void {
    this.#probes = undefined;
    this.#setTargets(servers);
    this.#isProvisional = false;
  }

  #setTargets(servers: ClientServers): void {
    assert(
      this.#targets === undefined || this.#isProvisional,
      'only provisional targets may be replaced',
    );
    this.#targets = servers;
    this.#attachHttp(servers.http);
    for (const dispatch of this.#parked.values()) dispatch();
    this.#parked.clear();
  }

  #attachHttp(http: HttpServer): void {
    this.#httpServers.push(http);
    http.on('request', this.#onRequest);
    http.on('error', (error) => this.#options.logger.contained('request', error));
    limitLaterHeaders(http, this.#options.readHeaderTimeoutMs);
    for (const [socket, port] of this.#early) this.#detectProtocol(socket, port);
    this.#early.clear();
  }

  /** Takes a connection that another listener accepted. `point` is an index into `points`. */
  adopt(socket: Socket, point: number): void {
    if (!this.#isAccepting) socket.destroy();
    else
      this.#accept(
        socket,
        defined(this.#ports[point], 'both listeners must have the same listen points'),
      );
  }

  /** Stops listening, and drops connections whose first header is incomplete. Others stay open. */
  stopAccepting(): void {
    this.#isAccepting = false;
    for (const server of this.#servers) server.close();
    for (const socket of this.#deadlines.keys()) socket.destroy();
  }

  /** Stops listening and destroys all connections. Resolves when they have closed. */
  async close(): Promise<void> {
    this.#isAccepting = false;
    const closed = this.#servers.map(
      async (server) => new Promise<void>((resolve) => void server.close(() => resolve())),
    );
    for (const socket of this.#sockets) socket.destroy();
    for (const http of this.#httpServers) http.off('request', this.#onRequest).close();
    await Promise.all(closed);
  }

  checkInvariants(): void {
    for (const socket of this.#deadlines.keys()) {
      assert(this.#sockets.has(socket), 'a connection with a deadline must be open');
    }
    for (const socket of this.#early.keys()) {
      assert(this.#targets === undefined, 'connections must not wait once the listener serves');
      assert(this.#deadlines.has(socket), 'an early connection must have a deadline');
    }
  }

  async #listen(point: ListenPoint): Promise<void> {
    const tls = point.secure ? this.#createAcceptor(point.serves) : undefined;
    const { callers, logger, reusesPort = false, listens = true } = this.#options;
    const mayBeProbed = point.secure && listens && callers === 'client';
    const probeTls = mayBeProbed
      ? this.#createAcceptor(point.serves, ['http/1.1', 'h2'])
      : undefined;
    const port = { point, tls, probeTls };
    this.#ports.push(port);
    if (!listens) return;
    const onConnection = (socket: Socket): void => this.#accept(socket, port);
    this.#servers.push(
      await listenOn(point.url, { callers, logger, onConnection, reusesPort, pauses: true }),
    );
  }

  #createAcceptor(serves: Traffic, protocols = ['h2', 'http/1.1']): TlsAcceptor {
    const { tls, handshakeTimeoutMs, logger, rejections, hosts } = this.#options;
    return new TlsAcceptor(defined(tls, 'a TLS port must have a TLS configuration'), {
      protocols: serves === 'grpc' ? ['h2'] : protocols,
      handshakeTimeoutMs,
      logger,
      rejections,
      hosts,
      onSecure: (connection, clientCommonName) => {
        const [peer, localAddress] = [remoteAddress(connection), connection.localAddress];
        const from = { peer, localAddress, clientCommonName, isTls: true };
        this.#acceptSecure(connection, { from, serves });
      },
    });
  }

  #accept(socket: Socket, port: Port): void {
    this.#track(socket);
    if (this.#targets === undefined && this.#probes === undefined) this.#early.set(socket, port);
    else this.#detectProtocol(socket, port);
  }

  /** Registers a connection and sets the deadline for its first request header. */
  #track(socket: Socket): void {
    this.#sockets.add(socket);
    this.#setDeadline(socket, this.#options.readHeaderTimeoutMs, () => {
      // An upgraded HTTP/1 connection emits no `request` event, but has had a response: keep it.
      if (socket.bytesWritten === 0) socket.destroy();
    });
    // The server that gets the socket handles its errors. This only prevents uncaught exceptions.
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#clearDeadline(socket);
      this.#sockets.delete(socket);
      this.#early.delete(socket);
      this.#parked.delete(socket);
    });
  }

  #detectProtocol(socket: Socket, port: Port): void {
    if (this.#targets?.divert?.(socket, this.#ports.indexOf(port)) === true) return;
    const { point } = port;
    if (!point.plain) {
      this.#setDeadline(socket, this.#options.handshakeTimeoutMs, () =>
        this.#reject(socket, TIMED_OUT),
      );
    }
    const from = { peer: remoteAddress(socket), clientCommonName: undefined, isTls: false };
    readFirst(socket, (first) => {
      if (isTlsHandshake(first)) return () => this.#handshake(socket, port);
      if (!point.plain) return () => this.#reject(socket, NOT_TLS);
      return this.#chooseHandler(first, socket, { from, serves: point.serves });
    });
  }

  #handshake(socket: Socket, port: Port): void {
    this.#clearDeadline(socket);
    const tls = this.#probes === undefined ? port.tls : port.probeTls;
    // A TLS client on a plaintext address could not parse an error response, so just close.
    if (tls === undefined) socket.destroy();
    else tls.handshake(socket);
  }

  #acceptSecure(connection: TLSSocket, info: ConnectionInfo): void {
    if (!this.#isAccepting) {
      connection.destroy();
      return;
    }
    this.#track(connection);
    const { alpnProtocol } = connection;
    if (alpnProtocol === 'h2') this.#dispatch(connection, 'http2', info);
    else if (alpnProtocol === 'http/1.1' && this.#probes === undefined)
      this.#dispatch(connection, 'http1', info);
    else readFirst(connection, (first) => this.#chooseHandler(first, connection, info));
  }

  #chooseHandler(first: Buffer, socket: Socket, info: ConnectionInfo): (() => void) | undefined {
    const version = httpVersion(first);
    const probes = this.#probes;
    const isForProbes = version === 'http1' && probes !== undefined && probes.accepts(first);
    if (version === undefined || isForProbes === undefined) return undefined;
    if (probes !== undefined && isForProbes) return () => serveHttp1(probes.http, socket, info);
    return () => this.#dispatch(socket, version, info);
  }

  #dispatch(socket: Socket, version: HttpVersion, info: ConnectionInfo): void {
    if (this.#targets === undefined) {
      this.#parked.set(socket, () => this.#dispatch(socket, version, info));
      return;
    }
    const { http, http2, table } = this.#targets;
    const { serves } = info;
    // Members speak only HTTP/1 to each other, so HTTP/2 on a peer port comes from a client.
    const isClient = this.#options.callers === 'client' || version === 'http2';
    const from = (isClient ? table?.add(socket, info.from) : undefined) ?? info.from;
    if (version === 'http1') return serveHttp1(http, socket, { from, serves });
    // As in etcd, an HTTP-only address accepts HTTP/2 only over TLS.
    if (serves === 'http' && !from.isTls) {
      socket.destroy();
      return;
    }
    this.#clearDeadline(socket);
    socket.allowHalfOpen = false;
    http2(socket, from, serves);
  }

  #reject(socket: Socket, error: string): void {
    this.#options.rejections.add({ remoteAddress: remoteAddress(socket), error });
    socket.destroy();
  }

  readonly #onRequest = (request: IncomingMessage): void => this.#clearDeadline(request.socket);

  /** Calls `onTimeout` unless the deadline is cleared in time. Replaces an earlier deadline. */
  #setDeadline(socket: Socket, limitMs: number, onTimeout: () => void): void {
    this.#deadlines.get(socket)?.cancel();
    this.#deadlines.set(socket, socketTimeout(limitMs, onTimeout));
  }

  /**
   * Call when the first header has arrived, or when the TLS or HTTP/2 layer's timeout takes over.
   */
  #clearDeadline(socket: Socket): void {
    this.#deadlines.get(socket)?.cancel();
    this.#deadlines.delete(socket);
  }
}

function serveHttp1(http: HttpServer, socket: Socket, { from, serves }: ConnectionInfo): void {
  if (serves === 'grpc') socket.destroy();
  else {
    // `TlsAcceptor` has turned this off for the handshake.
    socket.allowHalfOpen = true;
    setOrigin(socket, from);
    http.emit('connection', socket);
  }
}

/**
 * Enables `headersTimeout` for later requests on keep-alive connections. Node starts that check on
 * the `listening` event, which a server with injected connections never emits.
 */
function limitLaterHeaders(http: HttpServer, headersTimeout: number): void {
  const connectionsCheckingInterval = Math.ceil(headersTimeout / 10);
  Object.assign(http, { headersTimeout, connectionsCheckingInterval }).emit('listening');
}
