/**
 * Builds and parses the names of backup files. The names carry all that is needed to choose files
 * for a restore or for deletion, so neither has to download snapshots or segments to decide.
 *
 *   <cluster ID>-<number>-<time>-<random ID>/    a series; format 1 has no random ID
 *     series.json                                its manifest
 *     <stamp>.db, <stamp>.db.age                 a snapshot, plain or encrypted
 *     <snapshot>.verified, <snapshot>.confirmed  the snapshot's verification record
 *     <stamp>-from<first index>.log              a log segment; format 1 has no -from
 *     <stamp>.mark                               a mark
 *
 * A stamp is `<raft index, 16 digits>-r<revision>-<time>-up<uptime in ms>`; format 1 has no uptime.
 * Times are UTC, as in `20260131T120000.000Z`.
 */
import type { LogIndex, Revision } from '../../base/ids.ts';

/**
 * The state after the raft entry `index`, and a wall-clock time by which that entry was applied.
 */
export interface RestorePoint {
  readonly index: LogIndex;
  readonly revision: Revision;
  readonly atMs: number;
}

/** What a file name records. A revision of 0 means unknown. */
export interface Stamp extends RestorePoint {
  /**
   * How long the history had been running, summed from monotonic clocks; 0 in format 1. Retention
   * and the snapshot schedule use only this, so a wall-clock step cannot affect them (BACKUP-I5).
   */
  readonly uptimeMs: number;
}

/** A file, stamped with the last raft entry that it covers. `name` is `series/file`. */
export interface BackupFile extends Stamp {
  readonly name: string;
}

/**
 * - `verified`: the snapshot was read back after its upload, and its checksum matched.
 * - `confirmed`: in addition, a majority of voters had the same KV hash as the member that took it.
 */
export type Verification = 'verified' | 'confirmed';

export interface SnapshotFile extends BackupFile {
  /** Undefined if the snapshot has no verification record. Format 1 counts as `verified`. */
  verification: Verification | undefined;
}

export interface SegmentFile extends BackupFile {
  /** Index of the segment's first entry. Undefined in format 1. */
  readonly firstIndex: LogIndex | undefined;
}

/** The files of one series, as far as a listing describes them. */
export interface SeriesFiles {
  readonly name: string;
  /**
   * One more than the highest number at the location when the series started. Orders series without
   * relying on clocks.
   */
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
  /** Every recognized file of the series, including the manifest and verification records. */
  readonly names: string[];
}

export const MANIFEST = 'series.json';

const SERIES = /^(?<cluster>[\da-f]+)-(?<number>\d+)-(?<time>\d{8}T[\d.]+Z)(?<id>-[\da-f]+)?$/;
const FILE =
  /^(?<index>\d{16})-r(?<revision>\d+)-(?<time>\d{8}T\d{6}\.\d{3}Z)(?:-up(?<uptime>\d+))?(?:-from(?<first>\d+))?\.(?<kind>db|db\.age|log|mark)(?:\.(?<record>verified|confirmed))?$/;

/** `id` is random, so two clusters that choose the same number still get different directories. */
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

/**
 * Name of a snapshot's verification record, which holds the SHA-256 of the stored bytes in the
 * format of `sha256sum`. `verification` must be set.
 */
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

/**
 * Groups a store listing into series, ordered by series number. Unrecognized names are ignored, so
 * retention never deletes a file that is not part of a backup.
 */
export function catalogOf(names: readonly string[]): SeriesFiles[] {
  const all = new Map<string, SeriesFiles>();
  // Sorting puts a verification record right after its snapshot, which `addFile` relies on.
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

/** Adds a file to the matching list of `series`. Returns false if the name is not recognized. */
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

/** Orders by raft index, then by uptime: an idle cluster writes several files at one index. */
export function inLogOrder(a: Stamp, b: Stamp): number {
  return a.index - b.index || a.uptimeMs - b.uptimeMs;
}

export type FileLists = Pick<SeriesFiles, 'snapshots' | 'segments' | 'marks'>;

export function filesOf({ snapshots, segments, marks }: FileLists): BackupFile[] {
  return [...segments, ...snapshots, ...marks];
}

/**
 * The index and time of the last file in log order, with the highest revision and uptime of any
 * file (the last file's revision may be unknown). Undefined if there are no files.
 */
export function endOf(lists: FileLists): Stamp | undefined {
  return filesOf(lists).reduce<Stamp | undefined>((end = ZERO, file) => {
    const { index, atMs } = inLogOrder(end, file) > 0 ? end : file;
    const revision = Math.max(end.revision, file.revision);
    return { index, atMs, revision, uptimeMs: Math.max(end.uptimeMs, file.uptimeMs) };
  }, undefined);
}

const ZERO: Stamp = { index: 0, revision: 0, atMs: 0, uptimeMs: 0 };

/**
 * The newest verified snapshot, if the log can be replayed from it up to `index`. Undefined if
 * there is none, or a segment in between is missing. Checks names only, not contents.
 */
export function intactBase(lists: FileLists, index: LogIndex): SnapshotFile | undefined {
  const base = lists.snapshots.findLast(({ verification }) => verification !== undefined);
  if (base === undefined || base.index >= index) return base;
  // The last indexes of the segments that are reachable from `base` without a gap.
  const ends = new Set<LogIndex>();
  for (const { firstIndex = 0, index: last } of lists.segments)
    if (firstIndex <= base.index + 1 || ends.has(firstIndex - 1)) ends.add(last);
  return ends.has(index) ? base : undefined;
}
