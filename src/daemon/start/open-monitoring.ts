/** Connects the health checks and the metrics to their sources. */

import type { Config } from '../../member/config/config.ts';
import { comparisonReport } from '../../member/runtime/etcd-comparison/comparison-report.ts';
import { memberHealth } from '../../server/http/health.ts';
import { certificateSeries } from '../../server/metrics-page/certificate-series.ts';
import { limitSeries } from '../../server/metrics-page/limit-series.ts';
import { memberMetrics } from '../../server/metrics-page/member-metrics.ts';
import { reloadSeries } from '../../server/metrics-page/reload-series.ts';
import type { ClientServices } from './client-services.ts';
import type { Features } from './features.ts';
import type { Joined } from './member.ts';

/** What `serve.ts` has opened by the time it builds the request handlers of the ports. */
export interface OpenedServices {
  readonly services: ClientServices;
  readonly features: Features;
  /** Whether the client port is not served yet. */
  readonly isStarting: () => boolean;
}

interface Monitoring {
  readonly health: ReturnType<typeof memberHealth>;
  readonly metrics: ReturnType<typeof memberMetrics>;
  readonly trialReport: () => string;
}

export function openMonitoring(
  { config, member, transport, disk, logger, listeners: { certificates } }: Joined,
  { services, features, isStarting }: OpenedServices,
): Monitoring {
  const { table, counters, requests, threads, limits, autoReload } = services;
  return {
    health: memberHealth(member, logger.named('health'), isStarting),
    trialReport: () =>
      comparisonReport(member.etcdComparison, {
        isLearner: member.cluster.isLearner,
        difference: member.conditions.comparison,
      }),
    metrics: memberMetrics({
      member,
      table,
      disk,
      calls: counters,
      requests,
      peers: transport.meters,
      features: config.gatedFeatures,
      more: [
        threads.metrics,
        { refresh: () => certificates.refresh(), series: certificateSeries(certificates) },
        { series: features.all.flatMap((feature) => feature.metrics ?? []) },
        ...(reloadsFiles(config)
          ? [limitSeries(limits), { series: reloadSeries(autoReload) }]
          : []),
      ],
    }),
  };
}

function reloadsFiles({ autoReload, limitsFile }: Config): boolean {
  return autoReload || limitsFile !== '';
}
