/** A history is a chain of series in which each one continues the one before from its very end. */
import { endOf, type FileLists, inLogOrder } from './catalog.ts';
import type { Ancestor, Series } from './manifest.ts';

export interface History extends FileLists {
  /** The oldest first. */
  readonly chain: readonly Series[];
  /** The last series of the chain. */
  readonly tip: Series;
}

/** Whether the cluster that wrote `parent` kept running after a series had branched off it. */
export function hasOutlived(parent: Series, { endIndex, endUptimeMs }: Ancestor): boolean {
  const end = endOf(parent);
  return end !== undefined && (end.index > endIndex || end.uptimeMs > endUptimeMs);
}

/** Whether `child` holds all that `parent` holds, so that a snapshot of it supersedes `parent`. */
export function continues(child: Series, parent: Series): boolean {
  const { ancestor } = child;
  if (ancestor?.series !== parent.name || child.number <= parent.number) return false;
  // A deposed leader of the same cluster may still finish an upload.
  if (ancestor.relation === 'failover') return true;
  return ancestor.relation === 'restart' && !hasOutlived(parent, ancestor);
}

/** The series that continue `parent`. One that has no more than its manifest is an aborted start. */
export function successorsOf(parent: Series, all: readonly Series[]): Series[] {
  return all.filter((child) => continues(child, parent) && endOf(child) !== undefined);
}

export function historyOf(tip: Series, all: readonly Series[]): History {
  const chain: Series[] = [];
  let series: Series | undefined = tip;
  while (series !== undefined) {
    const child: Series = series;
    chain.unshift(child);
    series = all.find((parent) => continues(child, parent));
  }
  return {
    chain,
    tip,
    snapshots: chain.flatMap(({ snapshots }) => snapshots).sort(inLogOrder),
    segments: chain.flatMap(({ segments }) => segments).sort(inLogOrder),
    marks: chain.flatMap(({ marks }) => marks).sort(inLogOrder),
  };
}

/** The histories that end in one of `selected`, in the order in which their last series began. */
export function historiesOf(all: readonly Series[], selected = all): History[] {
  return selected
    .filter((series) => endOf(series) !== undefined && successorsOf(series, selected).length === 0)
    .map((tip) => historyOf(tip, all));
}
