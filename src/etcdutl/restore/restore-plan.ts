/**
 * Plans a point-in-time restore from the catalog alone: which history, which snapshots, and how far
 * to replay. If several histories could be meant, it fails instead of guessing (BACKUP-I4).
 */
import type { LogIndex } from '../../base/ids.ts';
import { BackupError } from '../../features/backup/backup-error.ts';
import {
  endOf,
  filesOf,
  type RestorePoint,
  type SegmentFile,
  type SnapshotFile,
} from '../../features/backup/catalog.ts';
import { type History, historiesOf } from '../../features/backup/history.ts';
import type { Series } from '../../features/backup/manifest.ts';
import { follows, isContinuation } from './succession.ts';

/** The clocks of two members may differ by this much without making a time ambiguous. */
const SKEW_MS = 1000;

/**
 * `--to-revision` and `--to-time`. Each is Infinity if not given; both are for the newest state.
 */
export type Target = Pick<RestorePoint, 'revision' | 'atMs'>;

export interface RestoreRequest {
  readonly target: Target;
  /** `--series`: only histories that end in a series with this name prefix count. Empty for all. */
  readonly series: string;
  readonly nowMs: number;
}

export interface RestorePlan {
  readonly target: Target;
  readonly history: History;
  /** Snapshots at or before the target, newest first. All but the first are fallbacks. */
  readonly bases: readonly SnapshotFile[];
  /**
   * The highest index that a file name shows to be at or before the target. Entries up to it are
   * replayed even if their own times are later, as they are after a clock was set back.
   */
  readonly dueIndex: LogIndex;
  /** Other histories that also contain the target, but that the chosen one has succeeded. */
  readonly earlier: readonly History[];
  /** Every series at the backup location, whatever `--series` selects. */
  readonly all: readonly Series[];
}

type HistoryPlan = Omit<RestorePlan, 'earlier' | 'all'>;

/** The histories that end in a series whose name starts with `prefix`, with their ancestors. */
export function selectHistories(all: readonly Series[], prefix: string): History[] {
  const selected = all.filter(({ name }) => name.startsWith(prefix));
  return historiesOf(all, selected);
}

/**
 * Chooses the history that contains the target and {@link follows} every other one that does,
 * unless the two give the same state. Throws BACKUP_REJECTED if:
 *
 * - no history contains the target;
 * - a history that may have been meant lacks the files for the target;
 * - the histories that contain it overlap in time or are unrelated;
 * - the target time is ambiguous because a clock was set back.
 *
 * In the first three cases the message lists the available histories.
 */
export function planRestore(all: readonly Series[], request: RestoreRequest): RestorePlan {
  const { target } = request;
  const usable = selectHistories(all, request.series).filter((one) => one.snapshots.length > 0);
  const rejection = (reason: string): BackupError =>
    new BackupError('BACKUP_REJECTED', [reason, ...usable.map(historyText)].join('\n'));
  if (usable.length === 0) throw rejection('no backup found at that URL');
  const candidates = withoutEmptyClusters(usable);
  const plans = candidates.flatMap((history) => planIn(history, target) ?? []);
  // Without this check, a target that production has deleted or never uploaded would silently be
  // restored from a clone that has it.
  const pruned = candidates.filter(
    (history) =>
      !plans.some((one) => one.history === history) &&
      (wasRunningAt(history, target.atMs) || plans.every((one) => mayHaveHad(history, one))),
  );
  if (plans.length === 0)
    throw rejection('the backup does not cover the requested time or revision; it covers:');
  if (pruned.length > 0)
    throw rejection(
      'the backup does not cover the requested time or revision in every cluster history; choose one with --series:',
    );
  const plan = plans.findLast((one) =>
    plans.every(
      (other) => lastFileOf(other) === lastFileOf(one) || follows(one.history, other.history),
    ),
  );
  if (plan === undefined) {
    throw rejection(
      new Set(plans.map(({ history }) => history.tip.origin)).size > 1
        ? 'that URL holds backups of several clusters; choose one with --series:'
        : 'several cluster histories overlap in time, for example after a test restore or a clone; choose one with --series:',
    );
  }
  checkClock(plan, request.nowMs);
  const others = plans.filter((other) => lastFileOf(other) !== lastFileOf(plan));
  return { ...plan, all, earlier: others.map(({ history }) => history) };
}

/**
 * Omits the histories of clusters that never had a key, such as one that bootstrapped after the
 * loss of all disks, unless there are no others. A history is kept if its restore drill has keys.
 */
export function withoutEmptyClusters(histories: readonly History[]): readonly History[] {
  const written = histories.filter((history) => endOf(history)?.revision !== 1);
  const origins = new Set(written.map(({ tip }) => tip.origin));
  return origins.size === 0 ? histories : histories.filter(({ tip }) => origins.has(tip.origin));
}

/**
 * The histories that have continued or succeeded the plan's, if the newest state was requested.
 * Only `--series` can hide them, and it may be left over from an earlier restore.
 */
export function laterHistories({ target, history, all }: RestorePlan): History[] {
  if (target.revision !== Infinity || target.atMs !== Infinity) return [];
  return historiesOf(all).filter(
    (other) =>
      other.tip !== history.tip &&
      other.snapshots.length > 0 &&
      (other.chain.includes(history.tip) || follows(other, history)),
  );
}

/**
 * Undefined if the target revision is beyond the end of `history`, or no snapshot precedes the
 * target. A target time beyond the end still selects the history, and `checkPlan` rejects it.
 */
function planIn(history: History, target: Target): HistoryPlan | undefined {
  if (target.revision !== Infinity && target.revision > (endOf(history)?.revision ?? 0))
    return undefined;
  // A file at or before the target proves that all entries up to its index are too. Revision 0
  // means unknown, and proves nothing about a target revision.
  const dueIndex = filesOf(history)
    .filter(
      ({ revision, atMs }) => (revision || Infinity) <= target.revision && atMs <= target.atMs,
    )
    .reduce((last, { index }) => Math.max(last, index), 0);
  const bases = history.snapshots.filter(({ index }) => index <= dueIndex).reverse();
  return bases.length === 0 ? undefined : { target, history, bases, dueIndex };
}

/**
 * Whether a history that cannot restore the time `atMs` may have been running then: it had started
 * by then, or its start is unknown because its earlier series are deleted.
 */
function wasRunningAt({ chain: [first] }: History, atMs: number): boolean {
  if (first === undefined || atMs === Infinity) return false;
  return first.startMs <= atMs || isContinuation(first);
}

/**
 * Whether `history`, which cannot restore the target, may once have reached it, so that `plan` is
 * not the only candidate. False if the plan's history has succeeded it. Otherwise true if retention
 * may have deleted the target revision from it, or if it started before the plan's history: it is
 * then likely the original, and may have reached the target after its last upload.
 */
function mayHaveHad(history: History, plan: HistoryPlan): boolean {
  const [[first], [base], [rival]] = [history.chain, history.snapshots, plan.history.chain];
  if (follows(plan.history, history)) return false;
  const isPruned = isContinuation(first) && plan.target.revision < (base?.revision ?? 0);
  return isPruned || (first?.number ?? 0) < (rival?.number ?? 0);
}

/**
 * The segment in which the replay stops, or the last series if the whole log is replayed. Two plans
 * with the same result stop in an ancestor that their histories share, and give one state.
 */
function lastFileOf({ history, dueIndex }: HistoryPlan): SegmentFile | Series {
  return history.segments.find(({ index }) => index > dueIndex) ?? history.tip;
}

/**
 * Throws BACKUP_REJECTED if a segment that would be replayed is stamped later than the target time
 * by more than `SKEW_MS`. A clock was then set back, and the target time occurs twice in the log.
 * Times after `nowMs` are evidently wrong, and are ignored.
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

/**
 * One line for `--list` and for errors: the last series, the restorable range, the branch point.
 */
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
