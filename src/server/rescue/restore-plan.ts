/** Chooses the files of a backup that lead to a moment. */
import { type BackupFile, endOf, type Moment, type Series } from '../care/backup/catalog.ts';
import { CareError } from '../care/chore.ts';

/** The moment to restore; Infinity where it is not bounded. */
export type Target = Pick<Moment, 'revision' | 'atMs'>;

export interface RestorePlan {
  readonly target: Target;
  readonly series: Series;
  /** Snapshots from which the log leads there, the nearest first. */
  readonly bases: readonly BackupFile[];
}

/** Takes the newest series that has the moment. Throws CARE_REFUSED with what there is instead. */
export function planRestore(all: readonly Series[], target: Target): RestorePlan {
  const usable = all.filter(({ snapshots }) => snapshots.length > 0);
  const refused = (reason: string): CareError =>
    new CareError('CARE_REFUSED', [reason, ...usable.map(seriesText)].join('\n'));
  if (usable.length === 0) throw refused('there is no backup at this place');
  if (new Set(usable.map(({ cluster }) => cluster)).size > 1) {
    throw refused('these are backups of several clusters; choose with --series:');
  }
  for (const series of usable.toReversed()) {
    const bases = series.snapshots.filter(
      ({ revision, atMs }) => revision <= target.revision && atMs <= target.atMs,
    );
    const isReached =
      target.revision === Infinity || target.revision <= (endOf(series)?.revision ?? 0);
    if (bases.length > 0 && isReached) return { target, series, bases: bases.toReversed() };
  }
  throw refused('the backup does not have that moment, but these:');
}

export function seriesText(series: Series): string {
  const [first, last] = [series.snapshots[0], endOf(series)];
  if (first === undefined || last === undefined) return `${series.name}: no snapshot yet`;
  return `${series.name}: from ${momentText(first)} to ${momentText(last)}`;
}

export function momentText({ revision, atMs }: Target): string {
  return `revision ${revision} (${new Date(atMs).toISOString()})`;
}
