/** One measured window: the same steps for every server. */
import { setTimeout as pause } from 'node:timers/promises';
import { BenchError } from '../bench-error.ts';
import type { ControlClient } from '../load/control-client.ts';
import { Latencies } from '../load/latencies.ts';
import type { WorkloadSession } from '../workloads/workload.ts';
import { startCpuMeter } from './cpu-meter.ts';
import { leaderFirst } from './members.ts';
import { residentBytesOf } from './process-metrics.ts';

export interface WindowOptions {
  /** Operations to measure. */
  readonly total: number;
  /** Operations before that, to be forgotten. */
  readonly warmUp: number;
  /**
   * Idle time before and behind the load. What a server puts off (backend batches, every 100 ms) is
   * thus counted where it was caused, and not with the next load.
   */
  readonly settleMs: number;
}

/** Who is measured. */
export interface WindowSubject {
  readonly session: WorkloadSession;
  /** Undefined: there is no store, and no revision to check. */
  readonly control: ControlClient | undefined;
  /** One for each member. None: not known. */
  readonly pids: readonly number[];
  /** Place of the member that leads. */
  readonly leader: number;
}

/** Figures of one window; those of the server's processes are undefined when they are not known. */
export interface WindowFigures {
  readonly operations: number;
  readonly seconds: number;
  readonly perSecond: number;
  readonly serverCpuUs: number | undefined;
  /** The same for each member, the leader first. */
  readonly memberCpuUs: readonly number[];
  /** The same for each thread of a server of ours, the busiest first. */
  readonly threadCpuUs: readonly number[];
  readonly loadCpuUs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly rssBytes: number | undefined;
}

/**
 * Throws BENCH_REVISION when the store has not moved by exactly the acknowledged writes, and
 * BENCH_LEADER when another member leads afterwards.
 */
export async function measureWindow(
  { session, control, pids, leader }: WindowSubject,
  { total, warmUp, settleMs }: WindowOptions,
): Promise<WindowFigures> {
  const revisionBefore = await control?.revision();
  const warmUpWrites = warmUp === 0 ? 0 : (await session.run(warmUp)).writes;
  await pause(settleMs);
  const latencies = new Latencies(total);

  const readCpu = startCpuMeter(pids);
  const loadBefore = process.cpuUsage();
  const startedAtMs = performance.now();
  const { operations, writes } = await session.run(total, latencies);
  const seconds = (performance.now() - startedAtMs) / 1000;
  const load = process.cpuUsage(loadBefore);
  await pause(settleMs);
  const { memberUs, threadUs } = readCpu();
  const cpuEach = memberUs.map((us) => us / operations);

  if (control !== undefined && revisionBefore !== undefined) {
    await checkRevision(control, revisionBefore + warmUpWrites + writes);
    await checkLeader(control, leader);
  }
  const [p50Ms, p99Ms] = latencies.percentiles(0.5, 0.99) as [number, number];
  return {
    operations,
    seconds,
    perSecond: operations / seconds,
    serverCpuUs: pids.length === 0 ? undefined : cpuEach.reduce((one, other) => one + other),
    memberCpuUs: leaderFirst(cpuEach, leader),
    threadCpuUs: threadUs.map((us) => us / operations),
    loadCpuUs: (load.user + load.system) / operations,
    p50Ms,
    p99Ms,
    rssBytes: residentBytesOf(pids),
  };
}

/** Throws BENCH_LEADER unless the member at index `leader` still leads. */
export async function checkLeader(control: ControlClient, leader: number): Promise<void> {
  if ((await control.leader()) === leader) return;
  throw new BenchError('BENCH_LEADER', 'another member leads than before: an election is no load');
}

/** Throws BENCH_REVISION when the store is not at `expected`, or further by `doubtful` writes at most. */
export async function checkRevision(
  control: ControlClient,
  expected: number,
  doubtful = 0,
): Promise<void> {
  const revision = await control.revision();
  if (revision >= expected && revision <= expected + doubtful) return;
  const text = `the revision is ${revision}; by the acknowledged writes it should be ${expected}`;
  throw new BenchError('BENCH_REVISION', text);
}
