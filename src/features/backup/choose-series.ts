/**
 * Decides whether a new leader appends to an existing series or starts a new one (BACKUP-I1).
 *
 * A clone has the same cluster ID and raft log as its original, so nothing on disk can prove that a
 * series belongs to this cluster. A leader therefore appends only to a series that a running member
 * remembers. After a restart of all members none does, and a new series starts.
 */
import type { LogIndex, Revision } from '../../base/ids.ts';
import { endOf, type SegmentFile } from './catalog.ts';
import { successorsOf } from './history.ts';
import { fingerprintOf, readSegment } from './log-segment.ts';
import type { Ancestor, Manifest, Series } from './manifest.ts';
import type { RecentEntries } from './recent-entries.ts';
import { type BackupStore, isLost } from './store.ts';

/**
 * A segment whose last entry is also in this member's raft log, so the next segment can be chained
 * to its `hash`.
 */
export interface Link {
  readonly segment: SegmentFile;
  readonly hash: string;
}

export type SeriesChoice =
  | { readonly kind: 'append'; readonly series: Series; readonly link: Link }
  | {
      readonly kind: 'begin';
      /** Undefined if the new series has no known ancestor. */
      readonly manifest: Manifest | undefined;
      /** Set if the new series continues the hash chain of its ancestor. */
      readonly link?: Link;
      /** Why a new series is needed, for the server log. */
      readonly reason: string;
    };

/** What the new leader knows about itself. */
export interface Candidate {
  /** ID of the cluster, in hex. */
  readonly cluster: string;
  readonly appliedIndex: LogIndex;
  readonly revision: Revision;
  readonly recent: RecentEntries;
  /** Names of the series that this member and its reachable peers hold in memory. */
  readonly remembered: readonly string[];
  /** The manifest that a point-in-time restore left in the data directory, if any. */
  readonly restoredFrom: Manifest | undefined;
}

/**
 * Considers the series that have this cluster's ID and at least one segment. The first rule that
 * applies decides:
 *
 * 1. A running member remembers a series: append to it, or start a `failover` series.
 * 2. A segment ends with an entry of this member's log: start a `restart` or `copy` series.
 * 3. Start a `restore` series if the data directory was restored, else one without an ancestor.
 *
 * Only reads from `store`. Rejects with BACKUP_STORE.
 */
export async function chooseSeries(
  all: readonly Series[],
  own: Candidate,
  store: BackupStore,
): Promise<SeriesChoice> {
  const related = all.filter((one) => one.cluster === own.cluster && one.segments.length > 0);
  const remembered = related.findLast(({ name }) => own.remembered.includes(name));
  const choice =
    (remembered && (await afterFailover(lastFailoverOf(remembered, all), own, store))) ??
    (await afterStart(related, own, store));
  if (choice !== undefined) return choice;
  const newest = related.at(-1);
  const reason =
    own.restoredFrom?.ancestor !== undefined
      ? `the cluster was restored from ${own.restoredFrom.ancestor.series}`
      : newest === undefined
        ? 'the backup has no series of this cluster yet'
        : noMatch(newest);
  return { kind: 'begin', manifest: withPresentEnd(own.restoredFrom, all), reason };
}

function noMatch({ name }: Series): string {
  return `could not match this member's raft log to the end of backup series ${name}`;
}

/**
 * Follows `failover` successors to the last one. A previous leader may have started a series and
 * died before any follower learned its name.
 */
function lastFailoverOf(series: Series, all: readonly Series[]): Series {
  const next = successorsOf(series, all).findLast((one) => one.ancestor?.relation === 'failover');
  return next === undefined ? series : lastFailoverOf(next, all);
}

/**
 * Appends to `series` if its last segment ends with an entry of this member's log. If that cannot
 * be checked (the entry is no longer in memory, or the segment is lost), starts a `failover`
 * series. Undefined if `series` contradicts this member's log or is ahead of it.
 */
async function afterFailover(
  series: Series,
  own: Candidate,
  store: BackupStore,
): Promise<SeriesChoice | undefined> {
  const link = await linkTo(series.segments.at(-1), own.recent, store);
  if (typeof link === 'object') return { kind: 'append', series, link };
  const manifest = descendantOf(series, 'failover');
  const { endIndex, revision } = manifest.ancestor;
  if (link === 'differs' || endIndex > own.appliedIndex || revision > own.revision)
    return undefined;
  return { kind: 'begin', manifest, reason: noMatch(series) };
}

/**
 * Chooses as ancestor the series that matches this member's log up to the highest index; the newer
 * series wins a tie. The relation is `restart` if the match is at the ancestor's last segment and
 * only empty entries are between that and its last file. Otherwise the ancestor has writes that
 * this member may lack, and the relation is `copy`. Undefined if no series matches.
 */
async function afterStart(
  related: readonly Series[],
  own: Candidate,
  store: BackupStore,
): Promise<SeriesChoice | undefined> {
  let best: { series: Series; link: Link; isWhole: boolean } | undefined;
  for (const series of related) {
    const link = await lastLinkTo(series, own, store);
    if (link === undefined || link.segment.index < (best?.link.segment.index ?? 0)) continue;
    const isWhole = own.recent.areEmpty(link.segment.index + 1, endOf(series)?.index ?? 0);
    best = { series, link, isWhole: isWhole && link.segment === series.segments.at(-1) };
  }
  if (best === undefined) return undefined;
  const { series, link, isWhole } = best;
  if (isWhole) {
    const reason = `the cluster was restarted after ${series.name}`;
    return { kind: 'begin', manifest: descendantOf(series, 'restart'), link, reason };
  }
  const manifest = descendantOf(series, 'copy', link.segment.revision);
  return { kind: 'begin', manifest, reason: noMatch(series) };
}

/**
 * How many segments of a series are downloaded in search of a match. The newest is not enough: a
 * clone appends its own entries at startup, at indexes where its original archived different ones.
 */
const SEGMENTS_COMPARED = 8;

/** The newest matching segment among those whose last index is still in `recent`. */
async function lastLinkTo(
  { segments }: Series,
  { recent }: Candidate,
  store: BackupStore,
): Promise<Link | undefined> {
  const comparable = segments.filter(({ index }) => recent.at(index) !== undefined);
  for (const segment of comparable.slice(-SEGMENTS_COMPARED).reverse()) {
    const link = await linkTo(segment, recent, store);
    if (typeof link === 'object') return link;
  }
  return undefined;
}

/**
 * Compares the last entry of `segment` with this member's entry at the same index. `unknown` means
 * that the entry is not in memory, or that the segment is corrupt or missing.
 */
async function linkTo(
  segment: SegmentFile | undefined,
  recent: RecentEntries,
  store: BackupStore,
): Promise<Link | 'differs' | 'unknown'> {
  const entry = segment && recent.at(segment.index)?.entry;
  if (segment === undefined || entry === undefined) return 'unknown';
  try {
    const { header, hash } = await readSegment(store, segment.name);
    return header.last === fingerprintOf(entry, header.isEncrypted) ? { segment, hash } : 'differs';
  } catch (error) {
    if (isLost(error)) return 'unknown';
    throw error;
  }
}

/**
 * The manifest for a new series whose ancestor is `series`, recording where `series` ends now.
 * `revision` is the last revision that the two share; it defaults to the ancestor's last.
 */
export function descendantOf(
  series: Series,
  relation: Ancestor['relation'],
  revision?: Revision,
): Manifest & { readonly ancestor: Ancestor } {
  const end = endOf(series);
  const ancestor = {
    series: series.name,
    relation,
    revision: revision ?? end?.revision ?? 0,
    endIndex: end?.index ?? 0,
    endUptimeMs: end?.uptimeMs ?? 0,
  };
  return { origin: series.origin, ancestor };
}

/**
 * Updates the ancestor's end in a restore's manifest. The old cluster may have kept running between
 * the restore and the start of the restored cluster. With the stale end, the two would look
 * concurrent, and later restores would require `--series`.
 */
function withPresentEnd(
  manifest: Manifest | undefined,
  all: readonly Series[],
): Manifest | undefined {
  const source = manifest?.ancestor?.series;
  // A rebuild names the old cluster, not a series.
  const parent =
    all.find(({ name }) => name === source) ??
    all.findLast((one) => one.cluster === source && endOf(one) !== undefined);
  return parent ? descendantOf(parent, 'restore', manifest?.ancestor?.revision) : manifest;
}
