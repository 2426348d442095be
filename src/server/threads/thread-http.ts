/**
 * HTTP/1 on a connection thread. The thread serves the JSON gateway itself, on top of its gRPC
 * server. All other routes (health, metrics, debug, v2) need the member, and are proxied to the
 * main thread.
 */
import { type Server as HttpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { type ApiPorts, apiHttpServer } from '../http/client-http.ts';
import { type ConnectionOrigin, originOf } from '../net/connection-origin.ts';
import { readFirst } from '../net/first-bytes.ts';
import { HTTP_HEADER_BYTES_MAX, tunnel } from '../net/http-server.ts';
import { startRequest } from '../platform/http-request.ts';

/** Opens a connection to the main thread's HTTP server, which treats it as coming from `origin`. */
export type DialMainThread = (origin: ConnectionOrigin) => Duplex;

/** Matches the first bytes of a connection that will probably use only the JSON gateway. */
const API_REQUEST = /^(?:POST|GET) \/v3/;

/** Hop-by-hop headers, and those that this thread's server has already handled. */
const DROPPED_HEADERS = /^(?:connection|keep-alive|expect)$/i;

/**
 * Creates the thread's HTTP server. The first request decides how a connection is served. If it is
 * for `/v3`, the connection is parsed here, and any request for another route is proxied on its
 * own. Otherwise the whole connection is tunnelled to the main thread, unparsed.
 */
export function threadHttpServer(ports: ApiPorts, dial: DialMainThread): HttpServer {
  const server = apiHttpServer(ports, (request, response) => forward(request, response, dial));
  // Detach the server's own listener, so that it only gets the connections to be parsed here.
  const [parse] = server.listeners('connection');
  return server.removeAllListeners('connection').on('connection', (socket: Socket) =>
    readFirst(socket, (first) => () => {
      if (API_REQUEST.test(first.toString('latin1', 0, 8))) parse?.call(server, socket);
      else tunnel(socket, dial(originOf(socket)));
    }),
  );
}

/** Proxies one request to the main thread, over a connection of its own. */
function forward(request: IncomingMessage, response: ServerResponse, dial: DialMainThread): void {
  const main = dial(originOf(request.socket));
  const upstream = startRequest({
    method: request.method,
    path: request.url,
    headers: forwardedHeaders(request),
    maxHeaderSize: HTTP_HEADER_BYTES_MAX,
    createConnection: () => main,
  });
  response.once('close', () => {
    main.destroy();
    // Node discards an unused body only if nothing has begun to read it.
    request.unpipe().resume();
  });
  upstream.on('error', () => response.destroy());
  upstream.once('response', (upstreamResponse) => {
    response
      .writeHead(upstreamResponse.statusCode ?? 500, forwardedHeaders(upstreamResponse))
      .flushHeaders();
    pipeline(upstreamResponse, response, () => main.destroy());
  });
  request.pipe(upstream);
}

/** Filters `rawHeaders`, in which names and values alternate, by name. */
function forwardedHeaders({ rawHeaders }: IncomingMessage): string[] {
  return rawHeaders.filter((_, at) => !DROPPED_HEADERS.test(rawHeaders[at - (at % 2)] ?? ''));
}
