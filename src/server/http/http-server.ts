/** The `node:http` server of the client port: pages, the JSON API, and its WebSockets. */
import type { Server as HttpServer, IncomingMessage, RequestListener } from 'node:http';
import type { Duplex } from 'node:stream';
import { httpServer } from '../net/http-server.ts';
import { redirectsToClean } from '../net/request-target.ts';
import { answerVersion, sendText, type VersionView } from './answers.ts';
import { type DebugPorts, debugRoutes } from './debug/debug-routes.ts';
import type { HttpAccess } from './http-access.ts';
import { currentPath, isApiPath } from './json/api-paths.ts';
import type { JsonGateway } from './json/json-gateway.ts';
import { type MonitoringPorts, monitoringRoutes } from './monitoring-routes.ts';
import { answerByRoute, onGet, type PageHandler, requestUrl } from './routes.ts';
import { isV2Path, type V2Api } from './v2/v2-api.ts';

export interface HttpPorts extends MonitoringPorts {
  readonly access: HttpAccess;
  /** The JSON API; undefined with `--enable-grpc-gateway=false`. */
  readonly gateway: Pick<JsonGateway, 'answer'> | undefined;
  /** The v2 API; undefined without `--enable-v2`. */
  readonly v2?: Pick<V2Api, 'answer'> | undefined;
  readonly version: VersionView;
  readonly debug: DebugPorts;
}

/** The parts of the JSON API, which need no member beside them. */
export interface ApiPorts {
  readonly access: HttpAccess;
  readonly gateway: Pick<JsonGateway, 'answer' | 'upgrade'> | undefined;
}

/** The server does not listen itself: the client port hands it the connections that speak HTTP. */
export function clientHttpServer(ports: HttpPorts & ApiPorts): HttpServer {
  return withWebSockets(ports, httpHandler(ports));
}

/** A server of the JSON API alone, which leaves all other requests to `elsewhere`, untouched. */
export function apiHttpServer(ports: ApiPorts, elsewhere: RequestListener): HttpServer {
  const api = handlerOf(ports, new Map());
  return withWebSockets(ports, (request, response) =>
    (isApiPath(pathOf(request)) ? api : elsewhere)(request, response),
  );
}

function withWebSockets({ access, gateway }: ApiPorts, onRequest: RequestListener): HttpServer {
  const takesWebSocket = (request: IncomingMessage): boolean => {
    const path = pathOf(request);
    return (
      gateway !== undefined &&
      isApiPath(path) &&
      request.headers.upgrade?.toLowerCase() === 'websocket' &&
      access.refusal(request, path) === undefined
    );
  };
  const server = httpServer(onRequest, takesWebSocket);
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (takesWebSocket(request)) void gateway?.upgrade({ request, socket, head }, pathOf(request));
    else ignoreUpgrade(server, { request, socket, head });
  });
  return server;
}

/** Answers one request; a listener for the `request` event of `node:http`. */
export function httpHandler(ports: HttpPorts): RequestListener {
  const routes: ReadonlyMap<string, PageHandler> = new Map([
    ...monitoringRoutes(ports),
    ...debugRoutes(ports.debug),
    ['/version', onGet(({ response }) => answerVersion(response, ports.version))],
  ]);
  return handlerOf(ports, routes);
}

function handlerOf(
  { access, gateway, v2 }: Pick<HttpPorts, 'access' | 'gateway' | 'v2'>,
  routes: ReadonlyMap<string, PageHandler>,
): RequestListener {
  return (request, response) => {
    const path = pathOf(request);
    const refusal = access.refusal(request, path);
    if (refusal !== undefined) {
      sendText(response, refusal.status, refusal.text);
      return;
    }
    access.allowOrigin(request, response);
    if (request.method === 'OPTIONS') response.end();
    else if (v2 !== undefined && isV2Path(path)) v2.answer(request, response);
    else if (redirectsToClean(request, response)) return;
    else if (gateway !== undefined && isApiPath(path)) gateway.answer(request, response, path);
    else answerByRoute(routes, request, response);
  };
}

/** The path that decides over a request, that of the API in its current release. */
function pathOf(request: IncomingMessage): string {
  return currentPath(requestUrl(request)?.pathname ?? '');
}

/**
 * Serves a request that asks to switch to another protocol as if it did not ask: HTTP lets a server
 * ignore protocols that it does not speak. Node before 22.21 takes such a connection away from its server, so it
 * is handed back with the request, without its `Upgrade` header, in front of what follows.
 */
function ignoreUpgrade(
  server: HttpServer,
  { request, socket, head }: { request: IncomingMessage; socket: Duplex; head: Buffer },
): void {
  const { method, url, httpVersion, rawHeaders } = request;
  let text = `${method} ${url} HTTP/${httpVersion}\r\n`;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string;
    if (name.toLowerCase() !== 'upgrade') text += `${name}: ${rawHeaders[at + 1]}\r\n`;
  }
  socket.unshift(Buffer.concat([Buffer.from(`${text}\r\n`, 'latin1'), head]));
  server.emit('connection', socket);
}
