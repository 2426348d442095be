/** The HTTP server of a console port. */
import type { Server as HttpServer, IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { GrpcServer } from '../../../grpc/index.ts';
import { isApiPath } from '../../../server/http/json/api-paths.ts';
import type { JsonGateway } from '../../../server/http/json/json-gateway.ts';
import { allowMethod, sendText } from '../../../server/http/responses.ts';
import { requestUrl } from '../../../server/http/routes.ts';
import { originOf } from '../../../server/net/connection-origin.ts';
import { httpServer } from '../../../server/net/http-server.ts';
import type { Gate, Visit } from './gate.ts';
import { sendPageFile } from './page-files.ts';
import type { SnapshotDownloads } from './snapshot-downloads.ts';

const SECURITY_HEADERS = Object.entries({
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; font-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'X-Content-Type-Options': 'nosniff',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'same-origin',
  'Cache-Control': 'no-store',
});

const ORIGINS_HINT =
  'If the console is meant to be served at this address, add it to --console-origins.\n';

/** The API servers for the callers with one `Admission`. */
export interface ApiServers {
  readonly grpc: GrpcServer;
  readonly gateway: JsonGateway;
}

export interface ConsoleHttpPorts {
  readonly gate: Gate;
  readonly serversFor: (visit: Visit) => ApiServers;
  readonly downloads: SnapshotDownloads;
}

export function consoleHttpServer(ports: ConsoleHttpPorts): HttpServer {
  const { gate, serversFor } = ports;
  const server = httpServer((request, response) => handleRequest(request, response, ports));
  return server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const visit = visitOf(request);
    // Browsers share cookies among all ports of a host, so never accept one as an auth token.
    delete request.headers.cookie;
    if (request.url === '/v3/watch' && gate.knowsHost(visit) && gate.knowsOrigin(visit)) {
      void serversFor(visit).gateway.upgrade({ request, socket, head }, request.url);
    } else {
      socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n', () => socket.destroy());
    }
  });
}

function handleRequest(
  request: IncomingMessage,
  response: ServerResponse,
  { gate, serversFor, downloads }: ConsoleHttpPorts,
): void {
  for (const [name, value] of SECURITY_HEADERS) response.setHeader(name, value);
  const [visit, url] = [visitOf(request), requestUrl(request)];
  if (url === undefined) return sendText(response, 400, '400 Bad Request\n');
  if (!gate.knowsHost(visit)) return sendText(response, 421, `Unknown host name. ${ORIGINS_HINT}`);
  const { grpc, gateway } = serversFor(visit);
  if (isApiPath(url.pathname)) {
    if (!gate.knowsOrigin(visit))
      return sendText(response, 403, `Cross-origin request denied. ${ORIGINS_HINT}`);
    const isJson = /^application\/json\s*(?:;|$)/i.test(request.headers['content-type'] ?? '');
    if (!isJson) return sendText(response, 415, 'Content-Type must be application/json.\n');
    return gateway.serve(request, response, url.pathname);
  }
  if (!allowMethod(request, response, 'GET')) return;
  if (url.pathname === '/snapshot')
    downloads.send(url.searchParams.get('ticket') ?? '', grpc, response);
  else sendPageFile(url.pathname, request, response);
}

function visitOf({ headers, httpVersion, socket }: IncomingMessage): Visit {
  return { headers, httpVersion, from: originOf(socket) };
}
