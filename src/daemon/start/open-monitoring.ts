/** Connects the health checks and the metrics to their sources. */
import type { Backups } from '../../features/backup/backups.ts';
import { backupSeries } from '../../features/backup/wiring/backup-series.ts';
import type { SelfHealing } from '../../features/self-healing/self-healing.ts';
import { selfHealingSeries } from '../../features/self-healing/wiring/self-healing-series.ts';
import type { V2Service } from '../../features/v2/wiring/v2-feature.ts';
import { v2Series } from '../../features/v2/wiring/v2-series.ts';
import type { Config } from '../../member/config/config.ts';
import { comparisonReport } from '../../member/runtime/etcd-comparison/comparison-report.ts';
import { memberHealth } from '../../server/http/health.ts';
import { certificateSeries } from '../../server/metrics-page/certificate-series.ts';
import { memberMetrics } from '../../server/metrics-page/member-metrics.ts';
import { limitSeries, reloadSeries } from '../../server/metrics-page/reload-series.ts';
import type { ClientServices } from './client-services.ts';
import type { ServingParts } from './service-dependencies.ts';

/** What `Serving` opens before the handlers of the ports. */
export interface OpenedServices {
  readonly services: ClientServices;
  readonly v2: V2Service;
  readonly selfHealing: SelfHealing;
  readonly backups: Backups | undefined;
}

interface Monitoring {
  readonly health: ReturnType<typeof memberHealth>;
  readonly metrics: ReturnType<typeof memberMetrics>;
  readonly trialReport: () => string;
}

export function openMonitoring(
  config: Config,
  parts: ServingParts,
  { services, v2, selfHealing, backups }: OpenedServices,
): Monitoring {
  const { member, transport, disk, logger } = parts;
  const { table, counters, requests, threads, limits, autoReload } = services;
  return {
    health: memberHealth(member, logger.named('health'), parts.isStarting),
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
        { series: v2Series(() => v2.tree?.replica) },
        {
          refresh: () => parts.certificates.refresh(),
          series: certificateSeries(parts.certificates),
        },
        { series: backupSeries(backups) },
        { series: selfHealingSeries(selfHealing) },
        {
          series: reloadsFiles(config) ? [limitSeries(limits), ...reloadSeries(autoReload)] : [],
        },
      ],
    }),
  };
}

function reloadsFiles({ autoReload, limitsFile }: Config): boolean {
  return autoReload || limitsFile !== '';
}
