/**
 * Decides which series a new leader writes to. A clone has the same cluster ID and the same log as its original, so
 * nothing on disk can entitle a member to a series. Only the memory of the running cluster does: after a start of all
 * members, a new series begins, and names its ancestor.
 */
import type { LogIndex, Revision } from '../../../base/ids.ts';
import { endOf, type SegmentFile } from './catalog.ts';
import { successorsOf } from './history.ts';
import { fingerprintOf, readSegment } from './log-segment.ts';
import type { Ancestor, Manifest, Series } from './manifest.ts';
import type { RecentEntries } from './recent-entries.ts';
import { type BackupStore, isLost } from './store.ts';

/** A segment whose last entry is in this member's log, so that the next segment can be chained to it. */
export interface Link {
  readonly segment: SegmentFile;
  readonly hash: string;
}

export type SeriesChoice =
  | { readonly kind: 'append'; readonly series: Series; readonly link: Link }
  | {
      readonly kind: 'begin';
      /** Undefined for the first series of a history that has no known ancestor. */
      readonly manifest: Manifest | undefined;
      readonly link: Link | undefined;
      readonly reason: string;
    };

export interface Candidate {
  /** ID of the cluster, in hex. */
  readonly cluster: string;
  readonly appliedIndex: LogIndex;
  readonly revision: Revision;
  readonly recent: RecentEntries;
  /** The series that this member, or another one of the running cluster, remembers writing or following. */
  readonly remembered: readonly string[];
  readonly restoredFrom: Manifest | undefined;
}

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
        ? 'there is none'
        : `this member's log does not continue ${newest.name}`;
  return {
    kind: 'begin',
    manifest: withPresentEnd(own.restoredFrom, all),
    link: undefined,
    reason,
  };
}

/** A previous leader may have begun a series of which no running member knows. */
function lastFailoverOf(series: Series, all: readonly Series[]): Series {
  const next = successorsOf(series, all).findLast((one) => one.ancestor?.relation === 'failover');
  return next === undefined ? series : lastFailoverOf(next, all);
}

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
  const reason = `this member's log does not continue ${series.name}`;
  return { kind: 'begin', manifest, link: undefined, reason };
}

/** Finds the series that shares most with this member's log. */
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
    const reason = `the cluster has started again after ${series.name}`;
    return { kind: 'begin', manifest: descendantOf(series, 'restart'), link, reason };
  }
  const manifest = descendantOf(series, 'copy', link.segment.revision);
  const reason = `this member's log does not continue ${series.name}`;
  return { kind: 'begin', manifest, link: undefined, reason };
}

/** The entries that a clone adds when it starts may hide this many segments of its original. */
const SEGMENTS_COMPARED = 8;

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

/** The ancestor's cluster may have run between the restore and the start of the restored one. */
function withPresentEnd(
  manifest: Manifest | undefined,
  all: readonly Series[],
): Manifest | undefined {
  const parent = all.find(({ name }) => name === manifest?.ancestor?.series);
  return parent ? descendantOf(parent, 'restore', manifest?.ancestor?.revision) : manifest;
}
