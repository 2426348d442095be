/** The metrics of the settings that can change at run time: rate limits and reloads. */
import type { Limits } from '../../member/api/limits/limits.ts';
import { counterByLabel, gauge, type Series } from './series.ts';

export function limitSeries(limits: Limits): Series {
  return counterByLabel(
    'etcd_ts_limit_refusals_total',
    'Total number of requests that were rejected by each rate limit.',
    'limit',
    () => Object.fromEntries(limits.status().map(({ rule, rejected }) => [rule.name, rejected])),
  );
}

export interface ReloadMeters {
  readonly results: { applied: number; failed: number };
  /** Changed flags that take effect only after a restart. */
  waiting: readonly string[];
}

export function reloadSeries(meters: ReloadMeters): Series[] {
  return [
    counterByLabel(
      'etcd_ts_reloads_total',
      'Total number of configuration reloads, by result: applied or failed.',
      'result',
      () => meters.results,
    ),
    gauge(
      'etcd_ts_settings_needing_restart',
      'Number of changed settings that take effect only after a restart.',
      () => meters.waiting.length,
    ),
  ];
}
