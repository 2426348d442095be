/** Warnings for a restore that can proceed, but may not be what the operator expects. */
import type { Logger } from '../../../base/ports/logger.ts';
import { endOf } from '../archive/catalog.ts';
import type { History } from '../archive/history.ts';
import { historyText, type RestorePlan } from './restore-plan.ts';

/**
 * Logs which history was chosen if `all` has several. Warns if earlier histories also contain the
 * target, if a later one has no snapshot, or if the backup ends before the target time.
 */
export function warnOfPlan(
  { target, history, earlier }: RestorePlan,
  all: readonly History[],
  logger: Logger,
): void {
  const series = historyText(history);
  if (all.length > 1) logger.info('restoring from this cluster history', { series });
  if (earlier.length > 0) {
    logger.warn(
      'earlier cluster histories also cover the restore target; use --series to choose one of them',
      {
        earlier: earlier.map(historyText),
      },
    );
  }
  const unusable = all.filter(
    ({ snapshots, tip }) => snapshots.length === 0 && tip.number > history.tip.number,
  );
  if (unusable.length > 0) {
    logger.warn('a later cluster history has no snapshot, so its writes cannot be restored', {
      later: unusable.map(({ tip }) => tip.name),
    });
  }
  if (target.atMs !== Infinity && target.atMs > (endOf(history)?.atMs ?? 0)) {
    logger.warn('the backup ends before --to-time: any later writes are not restored', {
      series,
    });
  }
}
