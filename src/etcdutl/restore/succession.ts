/**
 * Decides whether one history has succeeded another, as a restored cluster succeeds the one that
 * was lost. When in doubt it has not, and the operator has to choose with `--series`.
 */
import { endOf, filesOf, inLogOrder } from '../../features/backup/catalog.ts';
import { type History, hasOutlived } from '../../features/backup/history.ts';
import type { Series } from '../../features/backup/manifest.ts';

/**
 * A branch that ran alongside its ancestor is never taken for its successor while the backup still
 * has files from this much of the branch's initial uptime. After that, wall clocks decide.
 */
const CONCURRENT_MS = 3_600_000;

/**
 * Whether all retained files of `later` follow the end of `earlier`. The manifests decide if they
 * can. Otherwise the histories must be related, and every file of `earlier` must be older, by wall
 * clock, than the first file of `later`.
 */
export function follows(later: History, earlier: History): boolean {
  if (replaces(later, earlier)) return true;
  const [first] = filesOf(later).sort(inLogOrder);
  if (first === undefined || replaces(earlier, later)) return false;
  // If `later` is a branch of `earlier` but does not replace it, both ran at the same time,
  // whatever their clocks say.
  const branchMs = first.uptimeMs - (later.chain[0]?.ancestor?.endUptimeMs ?? 0);
  if (isBranchOf(later, earlier) && branchMs < CONCURRENT_MS) return false;
  // A history whose last series started first can only outlast its own branch, as production
  // outlasts a restore drill.
  if (later.tip.number < earlier.tip.number && !isBranchOf(earlier, later)) return false;
  // Compare every file, not just the last: a clock may have been set back.
  return isRelated(later, earlier) && filesOf(earlier).every(({ atMs }) => atMs < first.atMs);
}

/**
 * True with a common origin, or with the same cluster ID if the revision did not go back. An empty
 * cluster that bootstraps after the loss of all disks has the same ID but low revisions, and must
 * not be preferred to the backup of the real data.
 */
function isRelated(later: History, earlier: History): boolean {
  if (later.tip.origin === earlier.tip.origin) return true;
  const [first, last] = [later.snapshots[0]?.revision ?? 0, endOf(earlier)?.revision ?? 0];
  return later.tip.cluster === earlier.tip.cluster && first >= last;
}

/**
 * Whether the first history branched off the second: its ancestor is a series of the second, or it
 * is a restore or copy of the deleted series that the second continues.
 */
function isBranchOf({ chain: [first] }: History, { chain }: History): boolean {
  const source = first?.ancestor?.series;
  if (chain.some(({ name }) => name === source)) return true;
  return (
    !isContinuation(first) && isContinuation(chain[0]) && chain[0]?.ancestor?.series === source
  );
}

/**
 * Whether `series` was started by a restart or a failover. If it is the first of a history, its
 * ancestor has been deleted or has kept running as another history.
 */
export function isContinuation(series: Series | undefined): boolean {
  const relation = series?.ancestor?.relation;
  return relation === 'restart' || relation === 'failover';
}

/**
 * Whether the first history descends from the last series of the second, which has written nothing
 * since. This uses no wall clock.
 */
function replaces({ chain: [first] }: History, { tip }: History): boolean {
  return first?.ancestor?.series === tip.name && !hasOutlived(tip, first.ancestor);
}
