/** Decides whether one history of a backup has taken the place of another. In doubt it has not. */
import { endOf, filesOf, inLogOrder } from '../archive/catalog.ts';
import { type History, hasOutlived } from '../archive/history.ts';
import type { Series } from '../archive/manifest.ts';

/** Wall clocks decide between a branch and its ancestor only once the branch's first hour is deleted. */
const CONCURRENT_MS = 3_600_000;

/** Whether all that is kept of `later` comes after the end of `earlier`, whose place it has taken. */
export function follows(later: History, earlier: History): boolean {
  if (replaces(later, earlier)) return true;
  const [first] = filesOf(later).sort(inLogOrder);
  if (first === undefined || replaces(earlier, later)) return false;
  // The two are known to have run together, whatever their clocks say, and that time is still in the backup.
  const branchMs = first.uptimeMs - (later.chain[0]?.ancestor?.endUptimeMs ?? 0);
  if (isBranchOf(later, earlier) && branchMs < CONCURRENT_MS) return false;
  if (later.tip.number < earlier.tip.number && !isBranchOf(earlier, later)) return false;
  // Every file, not the last one: a clock may have been set back.
  return isRelated(later, earlier) && filesOf(earlier).every(({ atMs }) => atMs < first.atMs);
}

/** Without a common origin, a history with lower revisions may be an empty cluster that started after a loss of all disks. */
function isRelated(later: History, earlier: History): boolean {
  if (later.tip.origin === earlier.tip.origin) return true;
  const [first, last] = [later.snapshots[0]?.revision ?? 0, endOf(earlier)?.revision ?? 0];
  return later.tip.cluster === earlier.tip.cluster && first >= last;
}

/** Whether `child` began as a restore or a copy of a series that `parent` has, or that it continues. */
function isBranchOf({ chain: [first] }: History, { chain }: History): boolean {
  const source = first?.ancestor?.series;
  if (chain.some(({ name }) => name === source)) return true;
  return (
    !isContinuation(first) && isContinuation(chain[0]) && chain[0]?.ancestor?.series === source
  );
}

export function isContinuation(series: Series | undefined): boolean {
  const relation = series?.ancestor?.relation;
  return relation === 'restart' || relation === 'failover';
}

/** Whether `child` branched off `parent`, which has written nothing since. No clock takes part in this. */
function replaces({ chain: [first] }: History, { tip }: History): boolean {
  return first?.ancestor?.series === tip.name && !hasOutlived(tip, first.ancestor);
}
