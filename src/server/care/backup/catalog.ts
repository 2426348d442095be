/**
 * The names of a backup's files, which say all that is needed to choose among them. A series is a folder
 * with one unbroken history: pieces of the log, and snapshots along it.
 */
import type { LogIndex, Revision } from '../../../base/ids.ts';

/** The state behind an entry, and a time by which that was applied. */
export interface Moment {
  readonly index: LogIndex;
  readonly revision: Revision;
  readonly atMs: number;
}

/** A file, with the moment at its end. */
export interface BackupFile extends Moment {
  readonly name: string;
}

export interface Series {
  readonly name: string;
  readonly number: number;
  /** Id of the cluster, in hex. */
  readonly cluster: string;
  /** Both in the order of the log. */
  readonly snapshots: BackupFile[];
  readonly logs: BackupFile[];
}

const NAME =
  /^(?<series>(?<cluster>[\da-f]+)-(?<number>\d+)-\d{8}T[\d.]+Z)\/(?<index>\d{16})-r(?<revision>\d+)-(?<time>\d{8}T\d{6}\.\d{3}Z)\.(?<kind>db|log)$/;

/** The number orders the series of a cluster, whatever clocks say; the time tells those of two leaders apart. */
export function seriesName(cluster: string, number: number, atMs: number): string {
  return `${cluster}-${String(number).padStart(4, '0')}-${timeText(atMs)}`;
}

export function fileName(
  series: string,
  { index, revision, atMs }: Moment,
  kind: 'db' | 'log',
): string {
  return `${series}/${String(index).padStart(16, '0')}-r${revision}-${timeText(atMs)}.${kind}`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]/g, '');
}

/** The series among these names, the oldest of a cluster first. Other files are nobody's business. */
export function catalogOf(names: readonly string[]): Series[] {
  const all = new Map<string, Series>();
  for (const name of names.toSorted()) {
    const {
      series,
      cluster = '',
      number,
      index,
      revision,
      time = '',
      kind,
    } = NAME.exec(name)?.groups ?? {};
    const atMs = Date.parse(time.replace(/^(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
    if (series === undefined || Number.isNaN(atMs)) continue;
    const found = all.get(series) ?? {
      name: series,
      cluster,
      number: Number(number),
      snapshots: [],
      logs: [],
    };
    found[kind === 'db' ? 'snapshots' : 'logs'].push({
      name,
      index: Number(index),
      revision: Number(revision),
      atMs,
    });
    all.set(series, found);
  }
  return [...all.values()].sort((a, b) => a.number - b.number);
}

/** The last moment that a series has. */
export function endOf({ snapshots, logs }: Series): Moment | undefined {
  return [...logs.slice(-1), ...snapshots.slice(-1)].sort((a, b) => a.index - b.index).at(-1);
}

/** The files of one cluster that no restore to `sinceMs` or later needs, in an order in which they may go. */
export function outdated(all: readonly Series[], sinceMs: number): BackupFile[] {
  const isOld = ({ atMs }: Moment): boolean => atMs <= sinceMs;
  const series = all.findLast(({ snapshots }) => snapshots.some(isOld));
  const base = series?.snapshots.findLast(isOld);
  if (series === undefined || base === undefined) return [];
  return [
    ...all.slice(0, all.indexOf(series)).flatMap(({ snapshots, logs }) => [...snapshots, ...logs]),
    ...series.snapshots.slice(0, series.snapshots.indexOf(base)),
    // The last piece stays: the next leader recognizes the series by it.
    ...series.logs.slice(0, -1).filter(({ index }) => index <= base.index),
  ];
}
