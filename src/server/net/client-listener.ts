/**
 * Accepts connections, and hands each to the server of HTTP/2 or to that of HTTP/1. With TLS the
 * handshake says which of them is spoken (ALPN), otherwise the first bytes do. The server gets the
 * connection as if nothing had been read from it.
 */
import type { Server as HttpServer, IncomingMessage } from 'node:http';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { assert, defined } from '../../base/assert.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { ListenPoint, Traffic } from '../config/listen-points.ts';
import { type ConnectionOrigin, remoteAddress, setOrigin } from './connection-origin.ts';
import type { CallerKind } from './file-reserve.ts';
import {
  type HttpVersion,
  httpVersion,
  isProbe,
  isTlsHandshake,
  readFirst,
} from './first-bytes.ts';
import { listenOn } from './listen-on.ts';
import type { Hosts } from './tls/client-certificate.ts';
import { NOT_TLS, TIMED_OUT } from './tls/handshake-failure.ts';
import type { RejectionLog } from './tls/rejection-log.ts';
import type { ServerTls } from './tls/server-tls.ts';
import { TlsAcceptor } from './tls/tls-acceptor.ts';

export interface ClientListenerOptions {
  /** The addresses to listen on; port 0 takes any free port. */
  readonly points: readonly ListenPoint[];
  /** Certificate and rules of the secure points; there if a point is secure. */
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
  /** Whether others may listen on the ports, too. */
  readonly reusesPort?: boolean;
  /** False for a listener that gets its connections from another one, by `adopt`. */
  readonly listens?: boolean;
  /** Told of connections that the system could not accept, and of TLS files that cannot be used. */
  readonly logger: Logger;
  readonly rejections: RejectionLog;
  /** Looks up the names and addresses of clients; by the system, if it is not given. */
  readonly hosts?: Hosts | undefined;
}

/** The servers that a listener hands its connections to. */
export interface ClientServers {
  /** Takes connections that speak HTTP/2. */
  readonly http2: (connection: Socket, from: ConnectionOrigin, serves: Traffic) => void;
  /** Takes all other connections; need not listen itself. */
  readonly http: HttpServer;
  /** Asked first: true if it takes a connection to the point with this number away, unread. */
  readonly divert?: ((connection: Socket, point: number) => boolean) | undefined;
}

/** One address that is listened on. */
interface Port {
  readonly point: ListenPoint;
  readonly tls: TlsAcceptor | undefined;
  /** Used while probes are served: it prefers HTTP/1.1, which gRPC clients do not offer. */
  readonly probeTls: TlsAcceptor | undefined;
}

/** The facts about a connection when HTTP begins on it. */
interface Arrival {
  readonly from: ConnectionOrigin;
  readonly serves: Traffic;
}

export class ClientListener {
  readonly #options: ClientListenerOptions;
  readonly #servers: Server[] = [];
  readonly #ports: Port[] = [];
  /** Each has a timer until it is closed; see {@link limitLaterHeaders}. */
  readonly #httpServers: HttpServer[] = [];
  /** All open connections; one with TLS is there twice, as raw socket and as TLS socket. */
  readonly #sockets = new Set<Socket>();
  /** Connections whose first header is not complete yet, with the timer that ends them. */
  readonly #undecided = new Map<Socket, NodeJS.Timeout>();
  /** Connections that came before {@link serve}, from which nothing was read yet. */
  readonly #early = new Map<Socket, Port>();
  /** Set by {@link serve}. */
  #takers: ClientServers | undefined;
  /** Set from {@link serveProbes} until {@link serve}. */
  #probes: HttpServer | undefined;
  /** Connections that turned out to be no probes, and how to hand each over later. */
  readonly #parked = new Map<Socket, () => void>();
  #isProvisional = false;
  #isAccepting = true;

  private constructor(options: ClientListenerOptions) {
    this.#options = options;
  }

  /**
   * Listens on every address, or on none and throws {@link ListenError}. Connections are taken, but
   * not read from before {@link serve}: a client that comes early waits.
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

  /** The addresses in the order of the points, a path for a unix socket. */
  get addresses(): readonly (AddressInfo | string)[] {
    return this.#servers.map((server) => server.address()).filter((address) => address !== null);
  }

  /** Serves HTTP/1 alone until {@link serve} is called. */
  serveProvisionally(http: HttpServer): void {
    this.#setTakers({ http, http2: (connection) => connection.destroy() });
    this.#isProvisional = true;
  }

  /**
   * Until {@link serve} is called, hands HTTP/1 connections that begin with a request for `/livez`
   * or `/metrics` to `http`, which must close them after it. All others still wait, but they have
   * been read from, and so can no longer be diverted.
   */
  serveProbes(http: HttpServer): void {
    if (this.#takers !== undefined && !this.#isProvisional) return;
    this.#probes = http;
    this.#begin(http);
  }

  /** Begins to hand connections over; those first that came before. */
  serve(servers: ClientServers): void {
    this.#probes = undefined;
    this.#setTakers(servers);
    this.#isProvisional = false;
  }

  #setTakers(servers: ClientServers): void {
    assert(this.#takers === undefined || this.#isProvisional, 'a listener begins to serve once');
    this.#takers = servers;
    this.#begin(servers.http);
    for (const handOver of this.#parked.values()) handOver();
    this.#parked.clear();
  }

  #begin(http: HttpServer): void {
    this.#httpServers.push(http);
    http.on('request', this.#onRequest);
    limitLaterHeaders(http, this.#options.readHeaderTimeoutMs);
    for (const [socket, port] of this.#early) this.#receive(socket, port);
    this.#early.clear();
  }

  /** Takes a connection that another listener has accepted at the point with this number. */
  adopt(socket: Socket, point: number): void {
    if (!this.#isAccepting) socket.destroy();
    else this.#accept(socket, defined(this.#ports[point], 'both listeners have the same points'));
  }

  /** Frees the addresses and drops connections without a whole first header; others go on. */
  stopAccepting(): void {
    this.#isAccepting = false;
    for (const server of this.#servers) server.close();
    for (const socket of this.#undecided.keys()) socket.destroy();
  }

  /** Stops accepting and cuts every connection; resolves when all are gone. */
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
    for (const socket of this.#undecided.keys()) {
      assert(this.#sockets.has(socket), 'an undecided connection is an open connection');
    }
    for (const socket of this.#early.keys()) {
      assert(this.#takers === undefined, 'nobody waits once the listener serves');
      assert(this.#undecided.has(socket), 'an early connection is undecided');
    }
  }

  async #listen(point: ListenPoint): Promise<void> {
    const tls = point.secure ? this.#acceptor(point.serves) : undefined;
    const { callers, logger, reusesPort = false, listens = true } = this.#options;
    const mayBeProbed = point.secure && listens && callers === 'client';
    const probeTls = mayBeProbed ? this.#acceptor(point.serves, ['http/1.1', 'h2']) : undefined;
    const port = { point, tls, probeTls };
    this.#ports.push(port);
    if (!listens) return;
    const onConnection = (socket: Socket): void => this.#accept(socket, port);
    this.#servers.push(
      await listenOn(point.url, { callers, logger, onConnection, reusesPort, pauses: true }),
    );
  }

  #acceptor(serves: Traffic, protocols = ['h2', 'http/1.1']): TlsAcceptor {
    const { tls, handshakeTimeoutMs, logger, rejections, hosts } = this.#options;
    return new TlsAcceptor(defined(tls, 'TLS is there for a secure point'), {
      protocols: serves === 'grpc' ? ['h2'] : protocols,
      handshakeTimeoutMs,
      logger,
      rejections,
      hosts,
      onSecure: (connection, clientCommonName) => {
        const from = { peer: remoteAddress(connection), clientCommonName, isTls: true };
        this.#acceptSecure(connection, { from, serves });
      },
    });
  }

  #accept(socket: Socket, port: Port): void {
    this.#track(socket);
    if (this.#takers === undefined && this.#probes === undefined) this.#early.set(socket, port);
    else this.#receive(socket, port);
  }

  /** Notes a connection, and limits the time until its first header is there. */
  #track(socket: Socket): void {
    this.#sockets.add(socket);
    this.#limit(socket, this.#options.readHeaderTimeoutMs, () => {
      // An upgraded HTTP/1 connection emits no request and stays undecided, but has been answered.
      if (socket.bytesWritten === 0) socket.destroy();
    });
    // The server that has the socket deals with its errors; here they only must not be uncaught.
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#decide(socket);
      this.#sockets.delete(socket);
      this.#early.delete(socket);
      this.#parked.delete(socket);
    });
  }

  #receive(socket: Socket, port: Port): void {
    if (this.#takers?.divert?.(socket, this.#ports.indexOf(port)) === true) return;
    const { point } = port;
    if (!point.plain) {
      this.#limit(socket, this.#options.handshakeTimeoutMs, () => this.#reject(socket, TIMED_OUT));
    }
    const from = { peer: remoteAddress(socket), clientCommonName: undefined, isTls: false };
    readFirst(socket, (first) => {
      if (isTlsHandshake(first)) return () => this.#handshake(socket, port);
      if (!point.plain) return () => this.#reject(socket, NOT_TLS);
      return this.#byVersion(first, socket, { from, serves: point.serves });
    });
  }

  #handshake(socket: Socket, port: Port): void {
    this.#decide(socket);
    const tls = this.#probes === undefined ? port.tls : port.probeTls;
    // A client that tries TLS on an address without it would understand no answer.
    if (tls === undefined) socket.destroy();
    else tls.handshake(socket);
  }

  #acceptSecure(connection: TLSSocket, arrival: Arrival): void {
    if (!this.#isAccepting) {
      connection.destroy();
      return;
    }
    this.#track(connection);
    const { alpnProtocol } = connection;
    if (alpnProtocol === 'h2') this.#handOver(connection, 'http2', arrival);
    else if (alpnProtocol === 'http/1.1' && this.#probes === undefined)
      this.#handOver(connection, 'http1', arrival);
    else readFirst(connection, (first) => this.#byVersion(first, connection, arrival));
  }

  #byVersion(first: Buffer, socket: Socket, arrival: Arrival): (() => void) | undefined {
    const version = httpVersion(first);
    const probes = this.#probes;
    const isForProbes = probes !== undefined && isProbe(first);
    if (version === undefined || isForProbes === undefined) return undefined;
    if (probes !== undefined && isForProbes) return () => serveHttp1(probes, socket, arrival);
    return () => this.#handOver(socket, version, arrival);
  }

  #handOver(socket: Socket, version: HttpVersion, arrival: Arrival): void {
    if (this.#takers === undefined) {
      this.#parked.set(socket, () => this.#handOver(socket, version, arrival));
      return;
    }
    const { http, http2 } = this.#takers;
    const { from, serves } = arrival;
    if (version === 'http1') return serveHttp1(http, socket, arrival);
    // An address that serves HTTP alone takes HTTP/2 only with TLS, as in etcd.
    if (serves === 'http' && !from.isTls) {
      socket.destroy();
      return;
    }
    this.#decide(socket);
    socket.allowHalfOpen = false;
    http2(socket, from, serves);
  }

  #reject(socket: Socket, error: string): void {
    this.#options.rejections.add({ remoteAddress: remoteAddress(socket), error });
    socket.destroy();
  }

  readonly #onRequest = (request: IncomingMessage): void => this.#decide(request.socket);

  /** Calls `onOverdue` unless the connection is decided in time. Replaces an earlier limit. */
  #limit(socket: Socket, limitMs: number, onOverdue: () => void): void {
    clearTimeout(this.#undecided.get(socket));
    this.#undecided.set(socket, setTimeout(onOverdue, limitMs));
  }

  /** Lifts the time limit: the first header is there, or somebody else watches the time now. */
  #decide(socket: Socket): void {
    clearTimeout(this.#undecided.get(socket));
    this.#undecided.delete(socket);
  }
}

function serveHttp1(http: HttpServer, socket: Socket, { from, serves }: Arrival): void {
  if (serves === 'grpc') socket.destroy();
  else {
    setOrigin(socket, from);
    http.emit('connection', socket);
  }
}

/**
 * Limits the time from the first to the last byte of every header of a kept connection. Node starts
 * this check at the event `listening`, which a server that is given its connections never gets.
 */
function limitLaterHeaders(http: HttpServer, headersTimeout: number): void {
  const connectionsCheckingInterval = Math.ceil(headersTimeout / 10);
  Object.assign(http, { headersTimeout, connectionsCheckingInterval }).emit('listening');
}
