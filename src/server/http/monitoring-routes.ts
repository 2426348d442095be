/** The pages for monitoring, on the client ports and on the ports of `--listen-metrics-urls`. */

import type { RequestListener } from 'node:http';
import { UNREADY_CONDITIONS } from '../member/health-conditions.ts';
import { answerHealth, type HealthProbe } from './health.ts';
import { answerChecks, CHECKS } from './health-checks.ts';
import { answerMetrics, type MetricsSource } from './metrics.ts';
import { answerByRoute, onGet, type Route } from './routes.ts';

export interface MonitoringPorts {
  readonly health: HealthProbe;
  readonly metrics: MetricsSource;
}

export function monitoringRoutes({ health, metrics }: MonitoringPorts): readonly Route[] {
  return [
    ['/metrics', ({ request, response }) => answerMetrics(request, response, metrics)],
    ['/health', onGet((exchange) => answerHealth(exchange, health))],
    ...checkRoutes('livez', health),
    ...checkRoutes('readyz', health),
  ];
}

/**
 * Serves a port of `--listen-metrics-urls`: these pages alone, and as in etcd without CORS headers.
 */
export function monitoringHandler(ports: MonitoringPorts): RequestListener {
  const routes = new Map(monitoringRoutes(ports));
  return (request, response) => answerByRoute(routes, request, response);
}

/**
 * `/readyz` for all checks but those in `?exclude=`, and `/readyz/<check>` for each; so for
 * `livez`.
 */
function checkRoutes(type: keyof typeof CHECKS, probe: HealthProbe): readonly Route[] {
  const single = CHECKS[type].map((name): Route => {
    const answer = onGet((exchange) => answerChecks({ type, names: [name] }, exchange, probe));
    return [`/${type}/${name}`, answer];
  });
  const all = onGet((exchange) => {
    const excluded = exchange.query.getAll('exclude');
    // Checks that etcd has not are listed only while they fail.
    const own = UNREADY_CONDITIONS.filter(
      (name) => type === 'readyz' && probe.conditions?.[name] !== undefined,
    );
    // As in etcd, a probe that does without a quorum passes early.
    const needsQuorum = type === 'readyz' && !excluded.includes('linearizable_read');
    const starting = needsQuorum && probe.isStarting === true ? ['started' as const] : [];
    const names = [...CHECKS[type], ...own, ...starting].filter((name) => !excluded.includes(name));
    answerChecks({ type, names }, exchange, probe);
  });
  return [[`/${type}`, all], ...single];
}
