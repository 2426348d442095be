/** Chooses the history and the files of a backup that lead to a moment. It never guesses between histories. */
import type { LogIndex } from '../../../base/ids.ts';
import { BackupError } from '../archive/backup-error.ts';
import {
  endOf,
  filesOf,
  type RestorePoint,
  type SegmentFile,
  type SnapshotFile,
} from '../archive/catalog.ts';
import { type History, historiesOf } from '../archive/history.ts';
import type { Series } from '../archive/manifest.ts';
import { follows, isContinuation } from './succession.ts';

/** The clocks of two members may differ by this much without making a time ambiguous. */
const SKEW_MS = 1000;

/** The moment to restore; Infinity where it is not bounded. */
export type Target = Pick<RestorePoint, 'revision' | 'atMs'>;

export interface RestoreRequest {
  readonly target: Target;
  /** Only histories up to a series whose name begins so are considered. */
  readonly series: string;
  readonly nowMs: number;
}

export interface RestorePlan {
  readonly target: Target;
  readonly history: History;
  /** Snapshots from which the log leads to the target, the nearest first. */
  readonly bases: readonly SnapshotFile[];
  /** The entries up to this one belong to the target, whatever times they have. */
  readonly dueIndex: LogIndex;
  /** Other histories that have the target, too, and ended before this one began. */
  readonly earlier: readonly History[];
}

type HistoryPlan = Omit<RestorePlan, 'earlier'>;

export function selectHistories(all: readonly Series[], prefix: string): History[] {
  const selected = all.filter(({ name }) => name.startsWith(prefix));
  return historiesOf(all, selected);
}

/** Throws BACKUP_REJECTED with what there is instead. */
export function planRestore(all: readonly Series[], request: RestoreRequest): RestorePlan {
  const { target } = request;
  const usable = selectHistories(all, request.series).filter((one) => one.snapshots.length > 0);
  const rejection = (reason: string): BackupError =>
    new BackupError('BACKUP_REJECTED', [reason, ...usable.map(historyText)].join('\n'));
  if (usable.length === 0) throw rejection('there is no backup at this place');
  const plans = usable.flatMap((history) => planIn(history, target) ?? []);
  // A history that lacks the files of that moment may be the one that was meant.
  const pruned = usable.filter(
    (history) =>
      !plans.some((one) => one.history === history) &&
      (wasRunningAt(history, target.atMs) || plans.every((one) => mayHaveHad(history, one))),
  );
  if (plans.length === 0) throw rejection('the backup does not have that moment, but these:');
  if (pruned.length > 0)
    throw rejection('the backup does not have that moment of every history; choose with --series:');
  const plan = plans.findLast((one) =>
    plans.every(
      (other) => lastFileOf(other) === lastFileOf(one) || follows(one.history, other.history),
    ),
  );
  if (plan === undefined) {
    throw rejection(
      new Set(plans.map(({ history }) => history.tip.origin)).size > 1
        ? 'these are backups of several clusters; choose with --series:'
        : 'these histories overlap in time, as those of a cluster and of a drill or a clone do; choose with --series:',
    );
  }
  checkClock(plan, request.nowMs);
  const others = plans.filter((other) => lastFileOf(other) !== lastFileOf(plan));
  return { ...plan, earlier: others.map(({ history }) => history) };
}

function planIn(history: History, target: Target): HistoryPlan | undefined {
  if (target.revision !== Infinity && target.revision > (endOf(history)?.revision ?? 0))
    return undefined;
  // A revision of 0 is unknown. A file from before the target proves that all entries up to it are, too.
  const dueIndex = filesOf(history)
    .filter(
      ({ revision, atMs }) => (revision || Infinity) <= target.revision && atMs <= target.atMs,
    )
    .reduce((last, { index }) => Math.max(last, index), 0);
  const bases = history.snapshots.filter(({ index }) => index <= dueIndex).reverse();
  return bases.length === 0 ? undefined : { target, history, bases, dueIndex };
}

function wasRunningAt({ chain: [first] }: History, atMs: number): boolean {
  if (first === undefined || atMs === Infinity) return false;
  return first.startMs <= atMs || isContinuation(first);
}

/** Whether `history` may have had the target, too: before its first snapshot that is kept, or after its last upload. */
function mayHaveHad(history: History, plan: HistoryPlan): boolean {
  const [[first], [base], [rival]] = [history.chain, history.snapshots, plan.history.chain];
  if (follows(plan.history, history)) return false;
  const isPruned = isContinuation(first) && plan.target.revision < (base?.revision ?? 0);
  return isPruned || (first?.number ?? 0) < (rival?.number ?? 0);
}

/** The file in which the target ends. Two histories that share it give the same state. */
function lastFileOf({ history, dueIndex }: HistoryPlan): SegmentFile | Series {
  return history.segments.find(({ index }) => index > dueIndex) ?? history.tip;
}

/**
 * After a clock was set back, a time occurs twice in the log. Times later than now are evidently wrong, and ignored.
 */
function checkClock({ history, target, dueIndex }: HistoryPlan, nowMs: number): void {
  const due = history.segments.filter(({ index }) => index <= dueIndex);
  const at = due.findIndex(({ atMs }) => atMs > target.atMs + SKEW_MS && atMs <= nowMs);
  const [odd, last] = [due[at], due.at(-1)];
  if (odd === undefined || last === undefined) return;
  throw new BackupError(
    'BACKUP_REJECTED',
    `a clock was set back, so that time is ambiguous: it is before ${restorePointText(odd)}, ` +
      `and also after revision ${last.revision}; choose with --to-revision`,
  );
}

export function historyText(history: History): string {
  const [first, last] = [history.snapshots[0], endOf(history)];
  const { name } = history.tip;
  if (first === undefined || last === undefined) return `${name}: no snapshot yet`;
  const { relation, series, revision } = history.chain[0]?.ancestor ?? {};
  const how = relation === 'restore' ? 'restored from' : 'branched off';
  const isBranch = relation === 'restore' || relation === 'copy';
  const origin = isBranch ? `, ${how} ${series} at r${revision}` : '';
  return `${name}: from ${restorePointText(first)} to ${restorePointText(last)}${origin}`;
}

export function restorePointText({ revision, atMs }: Target): string {
  return `revision ${revision} (${new Date(atMs).toISOString()})`;
}
