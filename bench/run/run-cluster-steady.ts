/** A cluster under a light steady load: with periodic compaction, then idle, then without compaction. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Endpoint } from '../load/connection-group.ts';
import { withControl } from '../load/control-client.ts';
import { withPeriodicCompaction } from '../load/periodic-compaction.ts';
import { type ObjectSet, objectPuts } from '../workloads/objects.ts';
import { type CpuUsed, startCpuMeter } from './cpu-meter.ts';
import { checkObjects, fill } from './fill.ts';
import { type MeasuredCluster, measureClusters } from './measured-cluster.ts';
import type { MemberMemory } from './memory-sampler.ts';
import { objectsOf, type RealSizeOptions, steadyLoadOf } from './real-size.ts';
import type { Server } from './servers.ts';
import { type SeenFigures, seenFigures, seenOf, underSteadyLoad } from './steady-load.ts';
import type { ServerRounds } from './table.ts';
import { checkLeader } from './window.ts';

export interface Usage {
  readonly cpu: CpuUsed;
  readonly memory: readonly MemberMemory[];
}

export interface ClusterSteadyFigures {
  readonly withCompaction: SeenFigures & Usage;
  readonly idle: Usage;
  readonly withoutCompaction: SeenFigures & Usage;
}

export interface ClusterSteadyResult {
  readonly workload: 'cluster-steady';
  readonly liveBytes: number;
  readonly servers: readonly ServerRounds<ClusterSteadyFigures>[];
}

/** With this warm-up, a window of N intervals contains N compactions that all remove history. */
const WARM_UP_INTERVALS = 1.5;

/** Throws BenchError. */
export async function runClusterSteady(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<ClusterSteadyResult> {
  const objects = objectsOf('cluster-steady', options);
  const servers = await measureClusters(starts, options.rounds, (cluster) =>
    measure(cluster, objects, options),
  );
  return { workload: 'cluster-steady', liveBytes: objects.count * objects.valueBytes, servers };
}

async function measure(
  cluster: MeasuredCluster,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<ClusterSteadyFigures> {
  const { endpoints } = cluster;
  const { compactionIntervalMs, durationMs, perSecond } = steadyLoadOf(options);
  await fill(cluster, objects, options);
  return withControl(endpoints, async (control) => {
    const leader = await control.leader();
    const leaderEndpoint = endpoints[leader] as Endpoint;
    const requests = objectPuts(objects);
    const load = { endpoints, requests, perSecond, connections: endpoints.length };

    async function measureLoad(warmUpMs: number): Promise<SeenFigures & Usage> {
      let usage!: Usage;
      const seen = await underSteadyLoad(
        control,
        { ...load, warmUpMs, isRoundRobin: true },
        (loop) =>
          seenOf(loop, async () => {
            usage = await usageDuring(cluster, durationMs);
          }),
      );
      return { ...seenFigures(seen), ...usage };
    }

    const withCompaction = await withPeriodicCompaction(leaderEndpoint, compactionIntervalMs, () =>
      measureLoad(WARM_UP_INTERVALS * compactionIntervalMs),
    );
    await pause(options.restMs);
    const idle = await usageDuring(cluster, options.idleMs);
    // Last, since its history would add to the memory of the other phases.
    const withoutCompaction = await measureLoad(options.phaseMs);
    await checkLeader(control, leader);
    await control.hash();
    await checkObjects(leaderEndpoint, objects);
    return { withCompaction, idle, withoutCompaction };
  });
}

async function usageDuring({ pids, memory }: MeasuredCluster, ms: number): Promise<Usage> {
  const readCpu = startCpuMeter(pids);
  memory.reset();
  // The sampler keeps the process alive. This timer must not, if the load fails.
  await pause(ms, undefined, { ref: false });
  return { cpu: readCpu(), memory: memory.read() };
}
