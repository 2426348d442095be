/**
 * Links series into histories. A history is a chain of series, each of which continues the previous
 * one from its very end. Restores read across a whole history, and retention stays within one.
 */
import type { LogIndex } from '../../base/ids.ts';
import { endOf, type FileLists, inLogOrder, intactBase, type SnapshotFile } from './catalog.ts';
import type { Ancestor, Series } from './manifest.ts';

/** The file lists are those of all series of the chain, merged in log order. */
export interface History extends FileLists {
  /** Oldest first. Series that retention has deleted are not included. */
  readonly chain: readonly Series[];
  /** The last series of the chain. */
  readonly tip: Series;
}

/**
 * Whether `parent` has a file beyond the end that a descendant recorded for it. If so, its cluster
 * kept running after the descendant started, and the descendant is a clone or a restore drill.
 */
export function hasOutlived(parent: Series, { endIndex, endUptimeMs }: Ancestor): boolean {
  const end = endOf(parent);
  return end !== undefined && (end.index > endIndex || end.uptimeMs > endUptimeMs);
}

/**
 * Whether `child` is the same cluster as `parent`, later on, so that a snapshot in `child`
 * supersedes `parent`. Never true of a `copy` or a `restore`, which may lack writes of `parent`.
 */
export function continues(child: Series, parent: Series): boolean {
  const { ancestor } = child;
  if (ancestor?.series !== parent.name || child.number <= parent.number) return false;
  // No `hasOutlived` check: a deposed leader of the same cluster may still finish an upload.
  if (ancestor.relation === 'failover') return true;
  return ancestor.relation === 'restart' && !hasOutlived(parent, ancestor);
}

/**
 * The series that continue `parent`. A series with only a manifest is an aborted start and is
 * ignored. Several successors mean that the cluster was cloned while it was stopped.
 */
export function successorsOf(parent: Series, all: readonly Series[]): Series[] {
  return all.filter((child) => continues(child, parent) && endOf(child) !== undefined);
}

/** The history that ends in `tip`: `tip` and the series that it continues, transitively. */
export function historyOf(tip: Series, all: readonly Series[]): History {
  const chain: Series[] = [];
  let series: Series | undefined = tip;
  while (series !== undefined) {
    const child: Series = series;
    chain.unshift(child);
    series = all.find((parent) => continues(child, parent));
  }
  return { chain, tip, ...mergeFiles(chain) };
}

function mergeFiles(chain: readonly Series[]): FileLists {
  return {
    snapshots: chain.flatMap(({ snapshots }) => snapshots).sort(inLogOrder),
    segments: chain.flatMap(({ segments }) => segments).sort(inLogOrder),
    marks: chain.flatMap(({ marks }) => marks).sort(inLogOrder),
  };
}

/**
 * The base snapshot of `series` for a log that ends at `index`. It may be in an ancestor, across
 * restarts, so that a crash loop adds no snapshots (BACKUP-I13). It is never from before a restart
 * that changed the recipients, since the previous private key may be lost.
 */
export function baseOf(
  series: Series,
  all: readonly Series[],
  index: LogIndex,
): SnapshotFile | undefined {
  const { chain } = historyOf(series, all);
  const first = chain.findLastIndex(
    ({ ancestor, recipientsHash }, at) =>
      at === 0 ||
      ancestor?.relation !== 'restart' ||
      recipientsHash === undefined ||
      recipientsHash !== chain[at - 1]?.recipientsHash,
  );
  return intactBase(mergeFiles(chain.slice(first)), index);
}

/**
 * One history for each non-empty series in `selected` that no other selected series continues, in
 * the order of `selected`. Ancestors are looked up in `all`; two histories may share some.
 */
export function historiesOf(all: readonly Series[], selected = all): History[] {
  return selected
    .filter((series) => endOf(series) !== undefined && successorsOf(series, selected).length === 0)
    .map((tip) => historyOf(tip, all));
}
