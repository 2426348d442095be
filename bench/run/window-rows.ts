/** Table rows for the results of a measurement window. */
import type { LoadFigures } from './scenarios/run-workload.ts';
import type { Figure, ServerRounds } from './table.ts';
import type { WindowFigures } from './window.ts';

export const SPEED_ROWS: readonly Figure<WindowFigures>[] = [
  { title: 'per second', digits: 0, of: (figures) => figures.perSecond },
  { title: 'server CPU us each', digits: 1, of: (figures) => figures.serverCpuUs },
  { title: 'p50 ms', digits: 2, of: (figures) => figures.p50Ms },
  { title: 'p99 ms', digits: 2, of: (figures) => figures.p99Ms },
];

/** CPU of each member of clusters; nothing of single servers. Titles begin with `what`. */
export function memberRows<Round>(
  servers: readonly ServerRounds<Round>[],
  windowOf: (round: Round) => WindowFigures,
  what = '',
): Figure<Round>[] {
  const counts = servers.flatMap(({ rounds }) =>
    rounds.map((round) => windowOf(round).memberCpuUs.length),
  );
  const members = Math.max(...counts);
  if (members < 2) return [];
  return Array.from({ length: members }, (_, at) => ({
    title: `${what}CPU us of ${at === 0 ? 'leader' : `follower ${at}`}`,
    digits: 1,
    of: (round) => windowOf(round).memberCpuUs[at],
  }));
}

/** What servers did right after their start, if that was measured. */
export function firstRows(servers: readonly ServerRounds<LoadFigures>[]): Figure<LoadFigures>[] {
  const operations = servers[0]?.rounds[0]?.first?.operations;
  if (operations === undefined) return [];
  const title = `first ${operations}`;
  return [
    { title: `${title}: per second`, digits: 0, of: ({ first }) => first?.perSecond },
    { title: `${title}: CPU us each`, digits: 1, of: ({ first }) => first?.serverCpuUs },
    { title: `${title}: p50 ms`, digits: 2, of: ({ first }) => first?.p50Ms },
    { title: `${title}: p99 ms`, digits: 2, of: ({ first }) => first?.p99Ms },
  ];
}

/**
 * CPU of the busiest threads, and the rate that follows for members with more cores each: no member
 * gets beyond its cores, nor beyond its busiest thread. Disks, locks and networks may end it sooner.
 */
export const THREAD_ROWS: readonly Figure<WindowFigures>[] = [
  { title: 'CPU us of busiest thread', digits: 2, of: ({ threadCpuUs }) => threadCpuUs[0] },
  { title: 'CPU us of next thread', digits: 2, of: ({ threadCpuUs }) => threadCpuUs[1] },
  ...[4, 8, 16].map((cores) => ({
    title: `computed limit/s, ${cores} cores`,
    digits: 0,
    of: ({ memberCpuUs, threadCpuUs }: WindowFigures) => {
      const us = Math.max(threadCpuUs[0] ?? 0, ...memberCpuUs.map((each) => each / cores));
      return us === 0 ? undefined : 1e6 / us;
    },
  })),
];
