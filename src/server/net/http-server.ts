/** Creates the `node:http` servers of all ports, with Go's limits where Node's are lower. */
import {
  createServer,
  type Server as HttpServer,
  IncomingMessage,
  type RequestListener,
  type ServerOptions,
  ServerResponse,
} from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { HEADER_LIST_BYTES_MAX } from '../../http2/index.ts';
import { originOf, setOrigin } from './connection-origin.ts';
import { encodeNonAscii } from './request-target.ts';
import { SocketEnd } from './socket-pair.ts';

/** Larger request headers get status 431, over both HTTP/1 and HTTP/2. */
export const HTTP_HEADER_BYTES_MAX: number = HEADER_LIST_BYTES_MAX;

/** How long a connection that one side has ended stays open for the other, as in Go. */
const LINGER_MS = 500;

/** The status pages of all programs. None of them streams, or waits for another client. */
const PROBE_PATH =
  /^(?:https?:\/\/[^/]*)?\/+(?:$|(?:proxy\/)?(?:health|metrics)\b|(?:livez|readyz|version|raft\/probing|downgrade\/enabled|trial|debug\/vars|v2\/(?:stats|members|machines|config))\b|members$)/;
/** How long a probe that has half-closed waits. A health check times out earlier, with any election timeout. */
export const PROBE_MS_MAX = 120_000;

/** For each connection, whether all of its requests so far were for such a path. */
const hasOnlyProbes = new WeakMap<Duplex, boolean>();

/** A request line whose target has bytes above 0x7f. */
const NON_ASCII_LINE = /^[A-Z]+ [!-~]*[\x80-\xff][!-~\x80-\xff]* HTTP\/1\.[01]\r\n/;

/** Connections whose first parser has been replaced. It still reports errors, such as its timeout. */
const reparsed = new WeakSet<Duplex>();

interface ParseError {
  readonly code?: string;
  /** The bytes of the read that failed, and the position of the error in them. */
  readonly rawPacket?: Buffer;
  readonly bytesParsed?: number;
}

/**
 * Makes a server that does not listen itself. It has no request or idle timeout, since a watch can
 * last for hours; TCP keepalive detects clients that are gone.
 *
 * An exception in a listener of the server, of a request or of a response destroys that connection,
 * and the server emits it as `error`.
 */
export function httpServer(
  onRequest: RequestListener,
  upgrades?: (request: IncomingMessage) => boolean,
): HttpServer {
  const emitGuarded = (socket: Duplex | undefined, emit: () => boolean): boolean => {
    try {
      return emit();
    } catch (error) {
      socket?.destroy();
      return server.emit('error', error);
    }
  };
  const options: ServerOptions = {
    IncomingMessage: class extends IncomingMessage {
      override emit(event: string, ...args: unknown[]): boolean {
        return emitGuarded(this.socket, () => super.emit(event, ...args));
      }
    },
    ServerResponse: class<Request extends IncomingMessage> extends ServerResponse<Request> {
      override emit(event: string, ...args: unknown[]): boolean {
        return emitGuarded(this.req.socket, () => super.emit(event, ...args));
      }
    },
    requestTimeout: 0,
    keepAliveTimeout: 0,
    maxHeaderSize: HTTP_HEADER_BYTES_MAX,
    ...(upgrades === undefined ? {} : { shouldUpgradeCallback: upgrades }),
  };
  const server: HttpServer = createServer(options, (request, response) => {
    if (!response.shouldKeepAlive) lingerAtClose(request);
    endAfterClient(request);
    onRequest(request, response);
  });
  // Go ignores an empty `Expect`.
  server.on('checkExpectation', (request, response) => {
    if (request.headers.expect === '') server.emit('request', request, response);
    else response.writeHead(417).end();
  });
  const emit = server.emit.bind(server) as (event: string, ...args: unknown[]) => boolean;
  server.emit = (event: string, ...args: unknown[]) => {
    if (event === 'error') return emit(event, ...args);
    const socket = socketOf(args[event === 'clientError' ? 1 : 0]);
    return emitGuarded(
      socket,
      // A listener for `clientError` would turn off Node's responses to all other errors.
      () =>
        (event === 'clientError' && reparse(server, args[0] as ParseError, socket as Socket)) ||
        emit(event, ...args),
    );
  };
  // Otherwise Node ends a connection as soon as its client does.
  return Object.assign(server, { httpAllowHalfOpen: true });
}

/** The connection of an event's argument, which is a request or the connection itself. */
function socketOf(argument: unknown): Duplex | undefined {
  return argument instanceof IncomingMessage ? argument.socket : (argument as Duplex | undefined);
}

/**
 * A client that has stopped sending may be gone, so its watches and lock requests must end at once.
 * But a probe such as `nc` half-closes after its request, and still reads the response.
 */
function endAfterClient({ socket, url = '' }: IncomingMessage): void {
  const before = hasOnlyProbes.get(socket);
  hasOnlyProbes.set(socket, before !== false && PROBE_PATH.test(url));
  if (before !== undefined) return;
  const end = (): void => void socket.end();
  socket.once('end', () => {
    if (hasOnlyProbes.get(socket) === true) linger(socket, end, PROBE_MS_MAX);
    else end();
  });
}

/**
 * Serves a target with bytes above 0x7f, as curl sends UTF-8 in a query. Node's parser has no option
 * to accept them, so the encoded request goes to a new parser. Returns false for any other error, if
 * the read does not begin with the whole request line, or if an earlier response is in progress.
 */
function reparse(server: HttpServer, error: ParseError, socket: Socket): boolean {
  if (reparsed.has(socket)) return true;
  const { code, rawPacket, bytesParsed = Infinity } = error;
  if (code !== 'HPE_INVALID_URL' || rawPacket === undefined) return false;
  const [line] = NON_ASCII_LINE.exec(rawPacket.toString('latin1')) ?? [];
  const isResponding = Boolean(Reflect.get(socket, '_httpMessage'));
  if (line === undefined || bytesParsed >= line.length || isResponding) return false;
  reparsed.add(socket);
  const pair = SocketEnd.connect(new SocketEnd(), new SocketEnd());
  setOrigin(pair.server, originOf(socket));
  // On a connection that stayed open, each further request of this kind would add a tunnel.
  const head = Buffer.from(`${encodeNonAscii(line)}Connection: close\r\n`);
  pair.client.write(Buffer.concat([head, rawPacket.subarray(line.length)]));
  // Detaches the first parser.
  socket.removeAllListeners('data').removeAllListeners('end');
  tunnel(socket, pair.client);
  socket.once('close', () => pair.server.destroy());
  server.emit('connection', pair.server);
  return true;
}

/** Pipes a whole connection to an in-process connection of an HTTP server, and back. */
export function tunnel(client: Duplex, server: Duplex): void {
  client.once('finish', () => linger(client.unpipe().resume(), () => client.destroy()));
  client.once('close', () => server.destroy());
  server.on('error', () => client.destroy());
  client.pipe(server).pipe(client);
}

/** Node closes the socket right after the last response, even while the request still arrives. */
function lingerAtClose(request: IncomingMessage): void {
  const { socket } = request;
  const close = (socket.destroySoon as (() => void) | undefined)?.bind(socket);
  if (close === undefined) return;
  socket.destroySoon = () => {
    if (request.complete) return close();
    socket.end();
    linger(socket, close);
  };
}

/**
 * Calls `close` after a moment, unless the socket has closed. If it is closed with unread input, the kernel
 * resets the connection, and a client that is still sending loses the response.
 */
export function linger(socket: Duplex, close: () => void, ms: number = LINGER_MS): void {
  const timer = setTimeout(close, ms).unref();
  socket.once('close', () => clearTimeout(timer));
}
