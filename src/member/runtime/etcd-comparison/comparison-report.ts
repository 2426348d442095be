/** What the comparison with etcd reports, and the text of the page `/trial`. */
import type { Revision } from '../../../base/ids.ts';

const METHODS = {
  scans: 'the whole database',
  compactions: 'the hash of each compaction',
  'no compaction': 'nothing: a scan would delay its writes, and there has been no compaction',
  'old release':
    'nothing: a scan would delay its writes, and before 3.5.10 etcd stores no reliable hash',
  'not connected': 'nothing: it is not connected',
} as const;

/** How hashes can be compared with one peer now. */
export type ComparisonMethod = keyof typeof METHODS;

/** All times here are those of the wall clock. */
export interface LastResult {
  readonly timeMs: number;
  readonly revision: Revision;
  readonly isEqual: boolean;
}

export interface PeerComparison {
  readonly name: string;
  readonly method: ComparisonMethod;
  readonly last: LastResult | undefined;
  /** After a slow response, no hash is requested until then for which the peer might scan. */
  readonly pausedUntilMs: number | undefined;
}

/** Counted since this process has caught up with its cluster. */
export interface ComparisonCounts {
  sinceMs: number | undefined;
  appliedEntries: number;
  equal: number;
  different: number;
  last: Omit<LastResult, 'isEqual'> | undefined;
}

/** `difference` is the text of the condition `comparison`. */
export function comparisonReport(
  {
    counts,
    peers,
  }: { readonly counts: ComparisonCounts; readonly peers: readonly PeerComparison[] },
  { isLearner, difference }: { isLearner: boolean; difference: string | undefined },
): string {
  const { sinceMs, appliedEntries, equal, different, last } = counts;
  if (sinceMs === undefined)
    return 'no comparisons: the member has not caught up yet, or DivergenceCheck is off\n';
  const totals = block({
    role: isLearner ? 'learner' : 'voting member',
    'following since': timeText(sinceMs),
    'entries applied': appliedEntries,
    comparing: overallMethod(peers),
    comparisons: `${equal} equal, ${different} different`,
    'last comparison': last === undefined ? 'none' : whenText(last),
    difference: difference ?? 'none known',
  });
  return [totals, ...peers.map(peerBlock)].join('\n');
}

function overallMethod(peers: readonly PeerComparison[]): string {
  const active = peers.filter(({ pausedUntilMs }) => pausedUntilMs === undefined);
  const has = (method: ComparisonMethod): boolean => active.some((peer) => peer.method === method);
  if (has('scans')) return `${METHODS.scans}, with etcd's followers`;
  if (has('compactions')) return METHODS.compactions;
  if (peers.length === 0) return 'nothing: no connected member runs etcd';
  if (has('no compaction'))
    return 'nothing: a scan would delay writes at etcd, and there has been no compaction to compare';
  return active.length < peers.length ? 'paused; see below' : 'nothing; see below';
}

function peerBlock({ name, method, last, pausedUntilMs }: PeerComparison): string {
  const pause =
    pausedUntilMs === undefined
      ? {}
      : {
          'paused until': `${timeText(pausedUntilMs)}, after a slow response; only older compactions are compared`,
        };
  return block({
    'etcd member': JSON.stringify(name),
    compared: METHODS[method],
    'last result':
      last === undefined ? 'none' : `${last.isEqual ? 'equal' : 'DIFFERENT'}, ${whenText(last)}`,
    ...pause,
  });
}

function block(lines: Readonly<Record<string, string | number>>): string {
  return Object.entries(lines)
    .map(([name, value]) => `${`${name}:`.padEnd(17)}${value}\n`)
    .join('');
}

function whenText({ timeMs, revision }: Omit<LastResult, 'isEqual'>): string {
  return `${timeText(timeMs)}, at revision ${revision}`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
