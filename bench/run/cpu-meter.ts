import { cpuUs, threadCpuUs, threadRunNs } from './process-metrics.ts';

/** How much `cpuUs` can overstate a difference: user and system time are each rounded to 10 ms. */
const TICK_ERROR_MS = 20;

/** CPU time in microseconds, used during `seconds`. */
export interface CpuUsed {
  readonly seconds: number;
  /** In the order of the process IDs. */
  readonly memberUs: readonly number[];
  /** Of each thread of all etcd-ts members, the busiest first. Empty for etcd. */
  readonly threadUs: readonly number[];
  /** Of the load generator. */
  readonly loadUs: number;
}

/** Returns a function that reads the CPU time used since this call. The processes must keep running. */
export function startCpuMeter(pids: readonly number[]): () => CpuUsed {
  const threads = (): [string, number][] => pids.flatMap((pid) => [...threadCpuUs(pid)]);
  const membersBefore = pids.map(cpuUs);
  const threadsBefore = new Map(threads());
  const loadBefore = process.cpuUsage();
  const startedAtMs = performance.now();
  return () => {
    const { user, system } = process.cpuUsage(loadBefore);
    return {
      seconds: (performance.now() - startedAtMs) / 1000,
      memberUs: pids.map((pid, at) => cpuUs(pid) - (membersBefore[at] ?? 0)),
      threadUs: threads()
        .map(([id, us]) => us - (threadsBefore.get(id) ?? 0))
        .sort((a, b) => b - a),
      loadUs: user + system,
    };
  };
}

/** Returns a function that reads one process's CPU time since this call, in ms. */
export function startProcessMeter(pid: number): () => number {
  const [threads, totalUs] = [threadRunNs(pid), cpuUs(pid)];
  return () => {
    let runNs = 0;
    for (const [id, ns] of threadRunNs(pid)) runNs += ns - (threads.get(id) ?? 0);
    // Only the coarse total includes the threads that have exited.
    return Math.max(runNs / 1e6, (cpuUs(pid) - totalUs) / 1000 - TICK_ERROR_MS);
  };
}
