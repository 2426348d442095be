import type { LoadFigures } from '../../../bench/run/scenarios/run-workload.ts';

/** Figures of a window, where only some matter. */
export function loadFigures(given: Partial<LoadFigures>): LoadFigures {
  return {
    operations: 100,
    seconds: 1,
    perSecond: 100,
    serverCpuUs: 10,
    threadCpuUs: [],
    memberCpuUs: [10],
    loadCpuUs: 3,
    p50Ms: 1,
    p99Ms: 2,
    rssBytes: 1 << 20,
    idleRssBytes: 1 << 20,
    first: undefined,
    ...given,
  };
}
