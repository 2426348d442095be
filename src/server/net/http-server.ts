/** Creates the `node:http` servers of all ports, with Go's limits where Node's are lower. */
import {
  createServer,
  type Server as HttpServer,
  type IncomingMessage,
  type RequestListener,
  type ServerOptions,
} from 'node:http';
import type { Duplex } from 'node:stream';
import { HEADER_LIST_BYTES_MAX } from '../../http2/index.ts';

/** Larger request headers get status 431, over both HTTP/1 and HTTP/2. */
export const HTTP_HEADER_BYTES_MAX: number = HEADER_LIST_BYTES_MAX;

/** How long a connection that one side has ended stays open for the other, as in Go. */
const LINGER_MS = 500;

const PROBE_PATH = /^\/(?:health|livez|metrics|readyz|version)\b/;

/** For each connection, whether all of its requests so far were for such a path. */
const hasOnlyProbes = new WeakMap<Duplex, boolean>();

interface Options extends ServerOptions {
  /** Decides whether to accept an `Upgrade` request. Available since Node 22.21. */
  readonly shouldUpgradeCallback?: (request: IncomingMessage) => boolean;
}

/**
 * Makes a server that does not listen itself. It has no request or idle timeout, since a watch can
 * last for hours; TCP keepalive detects clients that are gone.
 */
export function httpServer(
  onRequest: RequestListener,
  upgrades?: (request: IncomingMessage) => boolean,
): HttpServer {
  const options: Options = {
    requestTimeout: 0,
    keepAliveTimeout: 0,
    maxHeaderSize: HTTP_HEADER_BYTES_MAX,
    ...(upgrades === undefined ? {} : { shouldUpgradeCallback: upgrades }),
  };
  const server = createServer(options, (request, response) => {
    if (!response.shouldKeepAlive) lingerAtClose(request);
    endAfterClient(request);
    onRequest(request, response);
  });
  // Otherwise Node ends a connection as soon as its client does.
  return Object.assign(server, { httpAllowHalfOpen: true });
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
  socket.once('end', () => (hasOnlyProbes.get(socket) === true ? linger(socket, end) : end()));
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
export function linger(socket: Duplex, close: () => void): void {
  const timer = setTimeout(close, LINGER_MS).unref();
  socket.once('close', () => clearTimeout(timer));
}
