/** Serves `/metrics` and `/v2/config/local/proxy` locally, and forwards all other requests. */
import type { RequestListener, ServerResponse } from 'node:http';
import { type MetricsSource, serveMetrics } from '../../server/http/metrics.ts';
import { allowMethod } from '../../server/http/responses.ts';
import { requestUrl } from '../../server/http/routes.ts';
import type { Endpoints } from './endpoints.ts';
import type { Forwarder } from './forwarder.ts';

export interface ProxyHandlerPorts {
  readonly endpoints: Pick<Endpoints, 'available'>;
  readonly forwarder: Pick<Forwarder, 'forward'>;
  readonly metrics: MetricsSource;
  /** Whether only GET requests are forwarded. */
  readonly isReadonly: boolean;
}

export function proxyHandler(ports: ProxyHandlerPorts): RequestListener {
  return (request, response) => {
    const path = requestUrl(request)?.pathname;
    if (path === '/metrics') serveMetrics(request, response, ports.metrics);
    else if (ports.isReadonly && request.method !== 'GET') response.writeHead(501).end();
    else if (path !== '/v2/config/local/proxy') void ports.forwarder.forward(request, response);
    else if (allowMethod(request, response, 'GET')) sendEndpoints(response, ports.endpoints);
  };
}

function sendEndpoints(
  response: ServerResponse,
  { available }: Pick<Endpoints, 'available'>,
): void {
  const endpoints = available.map(({ text }) => text);
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  response.end(`${JSON.stringify({ endpoints })}\n`);
}
