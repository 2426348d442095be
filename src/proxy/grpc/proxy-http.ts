/** Serves HTTP on the ports of a proxy: health and metrics of the cluster and of the proxy. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { type MetricsSource, serveMetrics } from '../../server/http/metrics.ts';
import { allowMethod, sendText } from '../../server/http/responses.ts';
import { requestUrl } from '../../server/http/routes.ts';

/** Resolves to the failure reason, or to undefined if healthy. */
export type ProxyHealthCheck = () => Promise<string | undefined>;

export interface ProxyHttpPorts {
  readonly clusterHealth: ProxyHealthCheck;
  readonly proxyHealth: ProxyHealthCheck;
  /** Metrics of one member of the cluster. */
  readonly clusterMetrics: MetricsSource;
  readonly proxyMetrics: MetricsSource;
}

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

export function proxyHttpHandler(ports: ProxyHttpPorts): RequestListener {
  const routes: ReadonlyMap<string, Handler> = new Map([
    ['/health', healthHandler(ports.clusterHealth)],
    ['/proxy/health', healthHandler(ports.proxyHealth)],
    ['/metrics', (request, response) => serveMetrics(request, response, ports.clusterMetrics)],
    ['/proxy/metrics', (request, response) => serveMetrics(request, response, ports.proxyMetrics)],
  ]);
  return (request, response) => {
    const handler = routes.get(requestUrl(request)?.pathname ?? '');
    if (handler === undefined) sendText(response, 404, '404 page not found\n');
    else handler(request, response);
  };
}

function healthHandler(check: ProxyHealthCheck): Handler {
  return (request, response) => {
    if (!allowMethod(request, response, 'GET')) return;
    void check().then((reason) => {
      if (reason === undefined) sendText(response, 200, '{"health":"true","reason":""}');
      else sendText(response, 503, `${JSON.stringify({ health: 'false', reason })}\n`);
    });
  };
}
