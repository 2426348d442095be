/** Snapshots of servers with all keys, under puts, in interleaved rounds. */
import { setTimeout as pause } from 'node:timers/promises';
import { BenchError } from '../../bench-error.ts';
import { ClosedLoop } from '../../load/closed-loop.ts';
import { ConnectionGroup } from '../../load/connection-group.ts';
import { Latencies } from '../../load/latencies.ts';
import { PacedLoop } from '../../load/paced-loop.ts';
import type { RequestSet } from '../../load/request-set.ts';
import { SideThread } from '../../load/side-thread.ts';
import { fewRequests } from '../../workloads/few-requests.ts';
import { KeySpace } from '../../workloads/key-space.ts';
import { preload } from '../../workloads/preload.ts';
import { putRequests } from '../../workloads/requests.ts';
import type { LoadOptions, SnapshotWorkload } from '../../workloads/workload.ts';
import { interleavedRounds } from '../interleaved-rounds.ts';
import {
  cpuUs,
  peakResidentBytes,
  resetPeakResidentBytes,
  residentBytes,
} from '../process-metrics.ts';
import type { Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';

export interface SnapshotOptions extends LoadOptions {
  readonly rounds: number;
  readonly warmUp: number;
  readonly settleMs: number;
  /** Puts per second of the paced load. */
  readonly pace: number;
  /** Length of a window; snapshots are taken until it is over. */
  readonly phaseMs: number;
}

/** Under one kind of load. */
export interface UnderLoad {
  readonly putsPerSecond: number;
  readonly p50MsAlone: number;
  readonly p50Ms: number;
  readonly p99MsAlone: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** Of snapshots. */
  readonly bytesPerSecond: number;
}

export interface SnapshotFigures {
  readonly paced: UnderLoad;
  readonly closed: UnderLoad;
  /** CPU time of a snapshot under the paced load beyond that of the puts. */
  readonly cpuMsPerMebibyte: number;
  /** Peak of the resident memory during the snapshots beyond what it was before. */
  readonly rssBytesBeyond: number;
  readonly fileBytes: number;
}

export interface SnapshotResult {
  readonly workload: string;
  /** Of so many keys. */
  readonly snapshotsOf: number;
  readonly servers: readonly ServerRounds<SnapshotFigures>[];
}

/** Starts the servers, fills them, takes snapshots of them in turn, and ends them. Throws BenchError. */
export async function runSnapshot(
  workload: SnapshotWorkload,
  options: SnapshotOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<SnapshotResult> {
  const space = new KeySpace(options);
  const puts = fewRequests(space, putRequests(space));
  const servers = await interleavedRounds(starts, {
    rounds: options.rounds,
    prepare: (server) => preload(server.endpoints, options),
    measure: (server) => measure(server, puts, options),
  });
  return { workload: workload.name, snapshotsOf: options.keys, servers };
}

interface PutsMade {
  readonly puts: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

interface Window extends PutsMade {
  readonly cpuMs: number;
  readonly seconds: number;
}

/** Puts for as long as something lasts. */
type Load = (until: Promise<unknown>) => Promise<PutsMade>;

async function measure(
  { endpoints, pids }: Server,
  puts: RequestSet,
  options: SnapshotOptions,
): Promise<SnapshotFigures> {
  const [[endpoint], [pid]] = [endpoints, pids];
  if (endpoint === undefined || pid === undefined) {
    throw new BenchError('BENCH_OPTIONS', 'snapshots of an unknown process');
  }
  const group = new ConnectionGroup(endpoints, options.connections);
  const side = await SideThread.start();
  try {
    const { clients, pace: perSecond, phaseMs: msMin } = options;
    const closedLoop = new ClosedLoop(group, clients, puts);
    await closedLoop.run(options.warmUp);
    const loads: Load[] = [
      (until) => runPaced(new PacedLoop(group, { perSecond, requests: puts }), until),
      (until) => runUntil(closedLoop, until),
    ];
    const rssBefore = residentBytes(pid);
    resetPeakResidentBytes(pid);
    const under: UnderLoad[] = [];
    let cpuMsPerMebibyte = 0;
    let fileBytes = 0;
    for (const load of loads) {
      await pause(options.settleMs);
      const alone = await window(pid, load, pause(msMin));
      await pause(options.settleMs);
      const taking = side.run('takeSnapshots', { endpoint, msMin });
      const during = await window(pid, load, taking);
      const taken = await taking;
      under.push({
        putsPerSecond: during.puts / during.seconds,
        p50MsAlone: alone.p50Ms,
        p50Ms: during.p50Ms,
        p99MsAlone: alone.p99Ms,
        p99Ms: during.p99Ms,
        maxMs: during.maxMs,
        bytesPerSecond: taken.bytes / taken.seconds,
      });
      if (under.length > 1) continue;
      const putsCpuMs = (alone.cpuMs / alone.seconds) * during.seconds;
      cpuMsPerMebibyte = (during.cpuMs - putsCpuMs) / (taken.bytes / 2 ** 20);
      fileBytes = taken.bytes / taken.snapshots;
    }
    const [paced, closed] = under as [UnderLoad, UnderLoad];
    const rssBytesBeyond = peakResidentBytes(pid) - rssBefore;
    return { paced, closed, cpuMsPerMebibyte, rssBytesBeyond, fileBytes };
  } finally {
    group.close();
    await side.close();
  }
}

async function window(pid: number, load: Load, until: Promise<unknown>): Promise<Window> {
  const cpuBefore = cpuUs(pid);
  const startedAtMs = performance.now();
  const made = await load(until);
  const seconds = (performance.now() - startedAtMs) / 1000;
  const cpuMs = (cpuUs(pid) - cpuBefore) / 1000;
  return { ...made, cpuMs, seconds };
}

async function runPaced(loop: PacedLoop, until: Promise<unknown>): Promise<PutsMade> {
  const stretch = loop.measure();
  await loop.during(() => until);
  return { puts: loop.writes, ...stretch.figures };
}

/** Requests of a closed loop between two looks whether it is over. */
const CLOSED_STEP = 2000;

async function runUntil(loop: ClosedLoop, until: Promise<unknown>): Promise<PutsMade> {
  const latencies = new Latencies(1 << 16);
  let isOver = false;
  const ended = until.finally(() => {
    isOver = true;
  });
  ended.catch(() => undefined);
  let puts = 0;
  while (!isOver) puts += await loop.run(CLOSED_STEP, latencies);
  await ended;
  const [p50Ms, p99Ms, maxMs] = latencies.percentiles(0.5, 0.99, 1) as [number, number, number];
  return { puts, p50Ms, p99Ms, maxMs };
}
