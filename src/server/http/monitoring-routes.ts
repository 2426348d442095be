/** The pages for monitoring, on the client ports and on the ports of `--listen-metrics-urls`. */

import type { RequestListener } from 'node:http';
import { activeConditions } from '../../member/runtime/health/conditions.ts';
import { type HealthProbe, serveHealth } from './health.ts';
import { CHECKS, serveChecks } from './health-checks.ts';
import { type MetricsSource, serveMetrics } from './metrics.ts';
import { sendText } from './responses.ts';
import { dispatchByPath, onGet, type Route } from './routes.ts';

export interface MonitoringPorts {
  readonly health: HealthProbe;
  readonly metrics: MetricsSource;
  /** The state of the comparison with etcd's members; undefined before the member runs. */
  readonly trialReport?: () => string;
}

export function monitoringRoutes({
  health,
  metrics,
  trialReport,
}: MonitoringPorts): readonly Route[] {
  const report = (): string => trialReport?.() ?? 'no comparisons: the member is starting\n';
  return [
    ['/metrics', ({ request, response }) => serveMetrics(request, response, metrics)],
    ['/health', onGet((exchange) => serveHealth(exchange, health))],
    ['/trial', onGet(({ response }) => sendText(response, 200, report()))],
    ...checkRoutes('livez', health),
    ...checkRoutes('readyz', health),
  ];
}

/** Serves `--listen-metrics-urls`: only the monitoring endpoints and, as in etcd, no CORS. */
export function monitoringHandler(ports: MonitoringPorts): RequestListener {
  const routes = new Map(monitoringRoutes(ports));
  return (request, response) => dispatchByPath(routes, request, response);
}

/** `/<type>` runs all checks except those in `?exclude=`; `/<type>/<check>` runs one. */
function checkRoutes(type: keyof typeof CHECKS, probe: HealthProbe): readonly Route[] {
  const single = CHECKS[type].map((name): Route => {
    const handler = onGet((exchange) => serveChecks({ type, names: [name] }, exchange, probe));
    return [`/${type}/${name}`, handler];
  });
  const all = onGet((exchange) => {
    const excluded = exchange.query.getAll('exclude');
    // As in etcd, a probe that needs no quorum can pass before startup completes.
    const needsQuorum = type === 'readyz' && !excluded.includes('linearizable_read');
    // Checks specific to etcd-ts are listed only while they fail.
    const failing = activeConditions(probe.conditions ?? {}, ({ readyz }) =>
      readyz === 'with quorum' ? needsQuorum : readyz === 'fails' && type === 'readyz',
    ).map(({ name }) => name);
    const starting = needsQuorum && probe.isStarting === true ? ['started' as const] : [];
    const names = [...CHECKS[type], ...failing, ...starting].filter(
      (name) => !excluded.includes(name),
    );
    serveChecks({ type, names }, exchange, probe);
  });
  return [[`/${type}`, all], ...single];
}
