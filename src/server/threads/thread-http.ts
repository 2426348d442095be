/**
 * HTTP/1 in a connection thread. The thread serves the JSON API itself; all other pages need the
 * member, and come from the main thread.
 */
import {
  type Server as HttpServer,
  request as httpRequest,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import type { Socket } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { type ApiPorts, apiHttpServer } from '../http/http-server.ts';
import { type ConnectionOrigin, originOf } from '../net/connection-origin.ts';
import { readFirst } from '../net/first-bytes.ts';
import { HTTP_HEADER_BYTES_MAX } from '../net/http-server.ts';

/** Opens a connection to the main thread's HTTP server, which treats it as coming from `origin`. */
export type DialMainThread = (origin: ConnectionOrigin) => Duplex;

/** The start of a connection that is likely to ask for nothing but the JSON API. */
const API_REQUEST = /^(?:POST|GET) \/v3/;

/** Hop-by-hop headers, and those that this thread's server has already handled. */
const OWN_FIELDS = /^(?:connection|keep-alive|expect)$/i;

export function threadHttpServer(ports: ApiPorts, dial: DialMainThread): HttpServer {
  const server = apiHttpServer(ports, (request, response) => forward(request, response, dial));
  const [parse] = server.listeners('connection');
  return server.removeAllListeners('connection').on('connection', (socket: Socket) =>
    readFirst(socket, (first) => () => {
      if (API_REQUEST.test(first.toString('latin1', 0, 8))) parse?.call(server, socket);
      else join(socket, dial(originOf(socket)));
    }),
  );
}

/** Forwards a whole connection to the main thread, byte for byte. */
function join(client: Duplex, main: Duplex): void {
  client.once('finish', () => client.destroy()).once('close', () => main.destroy());
  main.on('error', () => client.destroy());
  client.pipe(main).pipe(client);
}

/** Forwards one request to the main thread. */
function forward(request: IncomingMessage, response: ServerResponse, dial: DialMainThread): void {
  const main = dial(originOf(request.socket));
  const asked = httpRequest({
    method: request.method,
    path: request.url,
    headers: passedFields(request),
    maxHeaderSize: HTTP_HEADER_BYTES_MAX,
    createConnection: () => main,
  });
  response.once('close', () => main.destroy());
  asked.on('error', () => response.destroy());
  asked.once('response', (answer) => {
    response.writeHead(answer.statusCode ?? 500, passedFields(answer)).flushHeaders();
    pipeline(answer, response, () => main.destroy());
  });
  request.pipe(asked);
}

function passedFields({ rawHeaders }: IncomingMessage): string[] {
  return rawHeaders.filter((_, at) => !OWN_FIELDS.test(rawHeaders[at - (at % 2)] ?? ''));
}
