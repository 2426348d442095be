/** The metrics of continuous backup, which are exported only with `--backup-url`. */

import { counterByLabel, gauge, type Series } from '../../../server/metrics-page/series.ts';
import type { Backups } from '../backups.ts';

export function backupSeries({ log, failures }: Backups): Series[] {
  return [
    gauge(
      'etcd_ts_backup_unsaved_seconds',
      'Age of the oldest write that is not yet in the continuous backup. Only the leader exports it.',
      () => (log.isInCharge ? log.unsavedMs() / 1000 : undefined),
    ),
    gauge(
      'etcd_ts_backup_snapshot_timestamp_seconds',
      'Unix time of the newest snapshot in the continuous backup. Only the leader exports it.',
      () => log.series && (log.series.base?.atMs ?? 0) / 1000,
    ),
    counterByLabel(
      'etcd_ts_backup_failures_total',
      'Total number of failed backup operations, by part: log, snapshot or retention.',
      'part',
      () => failures,
    ),
  ];
}
