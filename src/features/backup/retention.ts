/**
 * Decides which backup files may be deleted. A pure function of the catalog that measures age in
 * uptime, never by a wall clock (BACKUP-I2, BACKUP-I5).
 */
import { filesOf, MANIFEST, type SnapshotFile } from './catalog.ts';
import { historyOf, successorsOf } from './history.ts';
import type { Series } from './manifest.ts';

/** This many of the newest verified snapshots are kept, however old they are. */
export const SNAPSHOTS_KEPT = 3;

export interface RetentionRule {
  /** Start of the retention period: every point from this uptime on must stay restorable. */
  readonly sinceUptimeMs: number;
  /** With auto-repair: only `confirmed` snapshots supersede files or count as kept. */
  readonly needsConfirmation: boolean;
}

export interface Superseded {
  /** The snapshot that supersedes the files. The caller must verify it before deleting any. */
  readonly by: SnapshotFile;
  /** In deletion order, which is safe to interrupt at any point. */
  readonly names: readonly string[];
}

/**
 * The files that the writer of the series `own` may delete; undefined if there are none.
 *
 * The superseding snapshot is the newest verified one that was taken at or before `sinceUptimeMs`
 * and has at least `SNAPSHOTS_KEPT - 1` verified ones after it. What precedes it in the history of
 * `own` is deleted, except the series that another history shares.
 */
export function supersededFiles(
  own: Series,
  all: readonly Series[],
  { sinceUptimeMs, needsConfirmation }: RetentionRule,
): Superseded | undefined {
  const { chain } = historyOf(own, all);
  // A series that a clone also continues, and all before it, belong to the clone's history too. The
  // clone's retention may be longer, so neither cluster deletes them.
  const shared = chain.findLastIndex(
    (series) => series !== own && successorsOf(series, all).some((one) => !chain.includes(one)),
  );
  const exclusive = chain.slice(shared + 1);
  const counted = exclusive
    .flatMap(({ snapshots }) => snapshots)
    .filter(({ verification }) =>
      needsConfirmation ? verification === 'confirmed' : verification !== undefined,
    );
  const by = counted
    .slice(0, 1 - SNAPSHOTS_KEPT)
    .findLast(({ uptimeMs }) => uptimeMs <= sinceUptimeMs);
  const at = exclusive.findIndex(({ snapshots }) => snapshots.some((one) => one === by));
  const series = exclusive[at];
  if (by === undefined || series === undefined) return undefined;
  const names = [...exclusive.slice(0, at).flatMap(allFiles), ...filesBefore(by, series)];
  return names.length === 0 ? undefined : { by, names };
}

/**
 * Snapshots first, so that an interruption leaves no snapshot whose log is gone. The manifest last,
 * so that the remaining files stay part of the history and are deleted by the next run.
 */
function allFiles({ names }: Series): string[] {
  const rank = (name: string): number =>
    name.endsWith(MANIFEST) ? 2 : name.includes('.db') ? 0 : 1;
  return names.toSorted((a, b) => rank(a) - rank(b));
}

/** The files of `series` that `base` supersedes. A verification record goes with its snapshot. */
function filesBefore(base: SnapshotFile, series: Series): string[] {
  const { snapshots, segments, marks } = series;
  const kept = filesOf({
    snapshots: snapshots.slice(snapshots.indexOf(base)),
    // The last segment always stays: the next leader matches its log against it.
    segments: segments.filter((one) => one.index > base.index || one === segments.at(-1)),
    marks: marks.filter(({ index, uptimeMs }) => index > base.index || uptimeMs > base.uptimeMs),
  });
  const keptNames = new Set(kept.map(({ name }) => name));
  return allFiles(series).filter(
    (name) =>
      !name.endsWith(MANIFEST) && !keptNames.has(name.replace(/\.(?:verified|confirmed)$/, '')),
  );
}
