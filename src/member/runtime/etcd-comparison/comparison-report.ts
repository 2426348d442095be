/** The text of the page `/trial`. */
import type { ComparisonMethod, EtcdComparison } from './etcd-comparison.ts';

const METHODS: Readonly<Record<ComparisonMethod, string>> = {
  scans: "the whole database, with etcd's followers",
  compactions: 'the hash of each compaction',
  'no compaction':
    'nothing: a scan would delay writes at etcd, and there has been no compaction to compare',
  nothing: 'nothing: no connected member runs etcd',
};

/** `difference` is the text of the condition `comparison`. */
export function comparisonReport(
  { counts, method }: Pick<EtcdComparison, 'counts' | 'method'>,
  { isLearner, difference }: { isLearner: boolean; difference: string | undefined },
): string {
  const { sinceMs, appliedEntries, equal, different, last } = counts;
  if (sinceMs === undefined)
    return 'no comparisons: the member has not caught up yet, or DivergenceCheck is off\n';
  const lines = {
    role: isLearner ? 'learner' : 'voting member',
    'following since': timeText(sinceMs),
    'entries applied': appliedEntries,
    comparing: METHODS[method],
    comparisons: `${equal} equal, ${different} different`,
    'last comparison':
      last === undefined ? 'none' : `${timeText(last.timeMs)}, at revision ${last.revision}`,
    difference: difference ?? 'none known',
  };
  return Object.entries(lines)
    .map(([name, value]) => `${`${name}:`.padEnd(17)}${value}\n`)
    .join('');
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
