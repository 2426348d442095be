/** The `node:http` server of the client port: pages, the JSON API, and its WebSockets. */
import type { Server as HttpServer, IncomingMessage, RequestListener } from 'node:http';
import type { Duplex } from 'node:stream';
import { originOf } from '../net/connection-origin.ts';
import { httpServer } from '../net/http-server.ts';
import { redirectToCleanPath } from '../net/request-target.ts';
import { type DebugPorts, debugRoutes } from './debug/debug-routes.ts';
import type { HttpAccess } from './http-access.ts';
import { currentPath, isApiPath } from './json/api-paths.ts';
import type { JsonGateway } from './json/json-gateway.ts';
import { type MonitoringPorts, monitoringRoutes } from './monitoring-routes.ts';
import { sendText, serveVersion, type VersionView } from './responses.ts';
import { dispatchByPath, onGet, type PageHandler, requestUrl } from './routes.ts';
import { isV2Path } from './v2-paths.ts';

export interface HttpPorts extends MonitoringPorts {
  readonly access: HttpAccess;
  /** The JSON API; undefined with `--enable-grpc-gateway=false`. */
  readonly gateway: Pick<JsonGateway, 'serve'> | undefined;
  /** The v2 API; undefined without `--enable-v2`. */
  readonly v2?: { readonly serve: RequestListener } | undefined;
  readonly version: VersionView;
  readonly debug: DebugPorts;
}

/** Dependencies of the JSON gateway. None of them needs direct access to the member. */
export interface ApiPorts {
  readonly access: HttpAccess;
  readonly gateway: Pick<JsonGateway, 'serve' | 'upgrade'> | undefined;
}

/** The returned server does not listen: the client listener passes it the HTTP connections. */
export function clientHttpServer(ports: HttpPorts & ApiPorts): HttpServer {
  return withWebSockets(ports, httpHandler(ports));
}

/** Serves only the JSON gateway, and passes all other requests unchanged to `fallback`. */
export function apiHttpServer(ports: ApiPorts, fallback: RequestListener): HttpServer {
  const api = handlerOf(ports, new Map());
  return withWebSockets(ports, (request, response) =>
    (isApiPath(pathOf(request)) ? api : fallback)(request, response),
  );
}

function withWebSockets({ access, gateway }: ApiPorts, onRequest: RequestListener): HttpServer {
  const acceptsWebSocket = (request: IncomingMessage): boolean => {
    const path = pathOf(request);
    return (
      gateway !== undefined &&
      isApiPath(path) &&
      request.headers.upgrade?.toLowerCase() === 'websocket' &&
      access.rejection(request, path) === undefined
    );
  };
  const server = httpServer(onRequest, acceptsWebSocket);
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    void gateway?.upgrade({ request, socket, head }, pathOf(request));
  });
  return server;
}

/** Creates the `request` listener of the client port. */
export function httpHandler(ports: HttpPorts): RequestListener {
  const routes: ReadonlyMap<string, PageHandler> = new Map([
    ...monitoringRoutes(ports),
    ...debugRoutes(ports.debug),
    ['/version', onGet(({ response }) => serveVersion(response, ports.version))],
  ]);
  return handlerOf(ports, routes);
}

function handlerOf(
  { access, gateway, v2 }: Pick<HttpPorts, 'access' | 'gateway' | 'v2'>,
  routes: ReadonlyMap<string, PageHandler>,
): RequestListener {
  return (request, response) => {
    const path = pathOf(request);
    const rejection = access.rejection(request, path);
    if (rejection !== undefined || gateway === undefined || !isApiPath(path))
      originOf(request.socket).meter?.countHttp(request, response, path);
    if (rejection !== undefined) {
      sendText(response, rejection.status, rejection.text);
      return;
    }
    access.allowOrigin(request, response);
    if (request.method === 'OPTIONS') response.end();
    else if (v2 !== undefined && isV2Path(path)) v2.serve(request, response);
    else if (redirectToCleanPath(request, response)) return;
    else if (gateway !== undefined && isApiPath(path)) gateway.serve(request, response, path);
    else dispatchByPath(routes, request, response);
  };
}

/** The path used for routing, with `/v3beta/` and `/v3alpha/` rewritten to `/v3/`. */
function pathOf(request: IncomingMessage): string {
  return currentPath(requestUrl(request)?.pathname ?? '');
}
