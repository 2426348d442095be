/** Decides which files of a backup may be deleted. No wall clock takes part in it. */
import { filesOf, MANIFEST, type SnapshotFile } from './catalog.ts';
import { historyOf, successorsOf } from './history.ts';
import type { Series } from './manifest.ts';

/** So many verified snapshots stay, however old they are. */
export const SNAPSHOTS_KEPT = 3;

export interface RetentionRule {
  /** Every moment from this uptime on stays restorable. */
  readonly sinceUptimeMs: number;
  /** Whether a snapshot counts only if a majority has confirmed its hash. */
  readonly needsConfirmation: boolean;
}

export interface Superseded {
  /** The snapshot that supersedes the files. It has to be verified again before any is deleted. */
  readonly by: SnapshotFile;
  /** In an order in which the deletion may be interrupted. */
  readonly names: readonly string[];
}

/** The files that the writer of the series `own` may delete; undefined if there are none. */
export function supersededFiles(
  own: Series,
  all: readonly Series[],
  { sinceUptimeMs, needsConfirmation }: RetentionRule,
): Superseded | undefined {
  const { chain } = historyOf(own, all);
  // What a clone continues, too, is also the clone's history, and its retention may be longer.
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

/** Snapshots go first, so that none is left without its log; the manifest goes last. */
function allFiles({ names }: Series): string[] {
  const rank = (name: string): number =>
    name.endsWith(MANIFEST) ? 2 : name.includes('.db') ? 0 : 1;
  return names.toSorted((a, b) => rank(a) - rank(b));
}

function filesBefore(base: SnapshotFile, series: Series): string[] {
  const { snapshots, segments, marks } = series;
  const kept = filesOf({
    snapshots: snapshots.slice(snapshots.indexOf(base)),
    // The last segment stays: the next leader recognizes the series by it.
    segments: segments.filter((one) => one.index > base.index || one === segments.at(-1)),
    marks: marks.filter(({ index, uptimeMs }) => index > base.index || uptimeMs > base.uptimeMs),
  });
  const keptNames = new Set(kept.map(({ name }) => name));
  return allFiles(series).filter(
    (name) =>
      !name.endsWith(MANIFEST) && !keptNames.has(name.replace(/\.(?:verified|confirmed)$/, '')),
  );
}
