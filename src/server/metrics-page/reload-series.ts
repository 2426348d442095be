/** The metrics of configuration reloads. */
import { counterByLabel, gauge, type Series } from './series.ts';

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
