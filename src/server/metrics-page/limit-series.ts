/** The metrics of the rules of `--limits-file`. */
import type { LimitStatus, Limits } from '../../member/api/limits/limits.ts';
import type { NumberSeries, SeriesGroup } from './series.ts';

export function limitSeries(limits: Pick<Limits, 'status'>): SeriesGroup {
  /** Read once for each scrape, since it visits every caller of each rule. */
  let status: readonly LimitStatus[] = [];
  const byMeasure = (name: string, help: string, field: 'used' | 'limit'): NumberSeries => ({
    type: 'gauge',
    name,
    help,
    read: () =>
      status.flatMap(({ rule, measures }) =>
        measures.map((one) => ({
          labels: { limit: rule.name, measure: one.name },
          value: one[field],
        })),
      ),
  });
  const byRule = (name: string, help: string, field: 'rejected' | 'reported'): NumberSeries => ({
    type: 'counter',
    name,
    help,
    read: () => status.map((one) => ({ labels: { limit: one.rule.name }, value: one[field] })),
  });
  return {
    refresh: () => {
      status = limits.status();
    },
    series: [
      byMeasure(
        'etcd_ts_limit_used',
        'Use of each quota, rate and cap of a rule. For a rule that limits each caller, the highest.',
        'used',
      ),
      byMeasure(
        'etcd_ts_limit_maximum',
        'What each quota, rate and cap of a rule allows.',
        'limit',
      ),
      {
        type: 'gauge',
        name: 'etcd_ts_limit_history_bytes',
        help: 'Part of the use of max-bytes that a compaction can remove.',
        read: () =>
          status
            .filter(({ rule }) => rule.max.bytes !== undefined)
            .map(({ rule, historyBytes }) => ({
              labels: { limit: rule.name },
              value: historyBytes,
            })),
      },
      byRule(
        'etcd_ts_limit_refusals_total',
        'Total number of requests and watchers that each rule has rejected for a quota, rate or cap.',
        'rejected',
      ),
      byRule(
        'etcd_ts_limit_reported_total',
        'Total number of requests and watchers that each rule in mode report would have rejected.',
        'reported',
      ),
    ],
  };
}
