/** Connects the health checks and the metrics to their sources. */
import type { Backups } from '../backup/backups.ts';
import type { Config } from '../config/config.ts';
import { memberHealth } from '../http/health.ts';
import { comparisonReport } from '../member/etcd-comparison/comparison-report.ts';
import { backupSeries } from '../metrics/backup-series.ts';
import { certificateSeries } from '../metrics/certificate-series.ts';
import { memberMetrics } from '../metrics/member-metrics.ts';
import { limitSeries, reloadSeries } from '../metrics/reload-series.ts';
import { selfHealingSeries } from '../metrics/self-healing-series.ts';
import { v2Series } from '../metrics/v2-series.ts';
import type { SelfHealing } from '../self-healing/self-healing.ts';
import type { ClientServices } from './client-services.ts';
import type { ServingParts } from './serving-parts.ts';
import type { V2Service } from './v2-service.ts';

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
