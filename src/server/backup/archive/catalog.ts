/**
 * The names of a backup's files, which hold what is needed to choose among them. A series is a directory that one
 * running cluster writes: log segments, snapshots along them, and marks.
 */
import type { LogIndex, Revision } from '../../../base/ids.ts';

/** The state after an entry, and a wall-clock time by which that entry was applied. */
export interface RestorePoint {
  readonly index: LogIndex;
  readonly revision: Revision;
  readonly atMs: number;
}

export interface Stamp extends RestorePoint {
  /** How long the history had been running, by monotonic clocks. Ages are measured by this alone. 0 in format 1. */
  readonly uptimeMs: number;
}

/** A file, with the moment at its end. */
export interface BackupFile extends Stamp {
  readonly name: string;
}

/** `verified`: it was read back. `confirmed`: a majority had the same hash, too. */
export type Verification = 'verified' | 'confirmed';

export interface SnapshotFile extends BackupFile {
  verification: Verification | undefined;
}

export interface SegmentFile extends BackupFile {
  /** Undefined in format 1. */
  readonly firstIndex: LogIndex | undefined;
}

export interface SeriesFiles {
  readonly name: string;
  /** Orders the series of a location by their start, whatever clocks say. */
  readonly number: number;
  /** ID of the cluster, in hex. */
  readonly cluster: string;
  readonly format: 1 | 2;
  readonly startMs: number;
  /** The three lists are in log order. */
  readonly snapshots: SnapshotFile[];
  readonly segments: SegmentFile[];
  /** Empty files which show that the cluster was running at their time. */
  readonly marks: BackupFile[];
  /** Every file of the directory that has a name of this format. */
  readonly names: string[];
}

export const MANIFEST = 'series.json';

const SERIES = /^(?<cluster>[\da-f]+)-(?<number>\d+)-(?<time>\d{8}T[\d.]+Z)(?<id>-[\da-f]+)?$/;
const FILE =
  /^(?<index>\d{16})-r(?<revision>\d+)-(?<time>\d{8}T\d{6}\.\d{3}Z)(?:-up(?<uptime>\d+))?(?:-from(?<first>\d+))?\.(?<kind>db|db\.age|log|mark)(?:\.(?<record>verified|confirmed))?$/;

/** `id` is random, so that two clusters never write to one series. */
export function seriesName(cluster: string, number: number, atMs: number, id: number): string {
  const suffix = id.toString(16).padStart(8, '0');
  return `${cluster}-${String(number).padStart(4, '0')}-${timeText(atMs)}-${suffix}`;
}

export function isSeriesName(name: string): boolean {
  return SERIES.test(name);
}

export function snapshotName(series: string, stamp: Stamp, isEncrypted: boolean): string {
  return `${stem(series, stamp)}.db${isEncrypted ? '.age' : ''}`;
}

export function isEncrypted({ name }: Pick<SnapshotFile, 'name'>): boolean {
  return name.endsWith('.age');
}

/** The file that records a snapshot's verification. It holds the SHA-256 of the stored bytes. */
export function recordName({ name, verification }: SnapshotFile): string {
  return `${name}.${verification}`;
}

export function segmentName(series: string, stamp: Stamp, firstIndex: LogIndex): string {
  return `${stem(series, stamp)}-from${firstIndex}.log`;
}

export function markName(series: string, stamp: Stamp): string {
  return `${stem(series, stamp)}.mark`;
}

function stem(series: string, { index, revision, atMs, uptimeMs }: Stamp): string {
  return `${series}/${String(index).padStart(16, '0')}-r${revision}-${timeText(atMs)}-up${uptimeMs}`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]/g, '');
}

function parseTime(text = ''): number {
  return Date.parse(text.replace(/^(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
}

/** The series among these names, in the order of their start. Other files are ignored. */
export function catalogOf(names: readonly string[]): SeriesFiles[] {
  const all = new Map<string, SeriesFiles>();
  // Sorted, so that a record comes after its snapshot.
  for (const name of names.toSorted()) {
    const [directory = '', file = '', deeper] = name.split('/');
    const series = all.get(directory) ?? emptySeries(directory);
    if (series === undefined || deeper !== undefined) continue;
    if (file !== MANIFEST && !addFile(series, name, file)) continue;
    series.names.push(name);
    all.set(directory, series);
  }
  for (const { snapshots, segments, marks } of all.values())
    for (const files of [snapshots, segments, marks]) files.sort(inLogOrder);
  return [...all.values()].sort((a, b) => a.number - b.number);
}

function emptySeries(name: string): SeriesFiles | undefined {
  const { cluster, number, time, id } = SERIES.exec(name)?.groups ?? {};
  if (cluster === undefined) return undefined;
  return {
    name,
    cluster,
    number: Number(number),
    format: id === undefined ? 1 : 2,
    startMs: parseTime(time),
    snapshots: [],
    segments: [],
    marks: [],
    names: [],
  };
}

function addFile(series: SeriesFiles, name: string, fileName: string): boolean {
  const { index, revision, time, uptime, first, kind, record } = FILE.exec(fileName)?.groups ?? {};
  const atMs = parseTime(time);
  if (Number.isNaN(atMs)) return false;
  const uptimeMs = Number(uptime ?? 0);
  const file = { name, index: Number(index), revision: Number(revision), atMs, uptimeMs };
  const snapshot = series.snapshots.at(-1);
  if (record !== undefined) {
    if (name === `${snapshot?.name}.${record}` && snapshot !== undefined)
      snapshot.verification = record as Verification;
  } else if (kind === 'mark') series.marks.push(file);
  else if (kind === 'log')
    series.segments.push({ ...file, firstIndex: first === undefined ? undefined : Number(first) });
  else
    series.snapshots.push({ ...file, verification: series.format === 1 ? 'verified' : undefined });
  return true;
}

export function inLogOrder(a: Stamp, b: Stamp): number {
  return a.index - b.index || a.uptimeMs - b.uptimeMs;
}

export type FileLists = Pick<SeriesFiles, 'snapshots' | 'segments' | 'marks'>;

export function filesOf({ snapshots, segments, marks }: FileLists): BackupFile[] {
  return [...segments, ...snapshots, ...marks];
}

/** The last moment in these files, with the highest revision and uptime of any of them. */
export function endOf(lists: FileLists): Stamp | undefined {
  return filesOf(lists).reduce<Stamp | undefined>((end = ZERO, file) => {
    const { index, atMs } = inLogOrder(end, file) > 0 ? end : file;
    const revision = Math.max(end.revision, file.revision);
    return { index, atMs, revision, uptimeMs: Math.max(end.uptimeMs, file.uptimeMs) };
  }, undefined);
}

const ZERO: Stamp = { index: 0, revision: 0, atMs: 0, uptimeMs: 0 };

/** The newest verified snapshot, unless a segment between it and `index` is missing. */
export function intactBase(lists: FileLists, index: LogIndex): SnapshotFile | undefined {
  const base = lists.snapshots.findLast(({ verification }) => verification !== undefined);
  if (base === undefined || base.index >= index) return base;
  const ends = new Set<LogIndex>();
  for (const { firstIndex = 0, index: last } of lists.segments)
    if (firstIndex <= base.index + 1 || ends.has(firstIndex - 1)) ends.add(last);
  return ends.has(index) ? base : undefined;
}
