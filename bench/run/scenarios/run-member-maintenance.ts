/** One member with millions of keys is restarted, then maintained under a steady load. */
import { setTimeout as pause } from 'node:timers/promises';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { BenchError } from '../../bench-error.ts';
import { type ControlClient, withControl } from '../../load/control-client.ts';
import { SideThread } from '../../load/side-thread.ts';
import { type ObjectSet, objectPuts, PODS_PREFIX } from '../../workloads/objects.ts';
import { prefixEnd } from '../../workloads/registry.ts';
import { fill } from '../fill.ts';
import { type MeasuredCluster, measureClusters } from '../measured-cluster.ts';
import type { MemberMemory } from '../memory-sampler.ts';
import { maintenancePutsPerSecond, objectsOf, type RealSizeOptions } from '../real-size.ts';
import type { Server } from '../servers.ts';
import {
  type Seen,
  type SeenFigures,
  seenFigures,
  seenOf,
  underSteadyLoad,
} from '../steady-load.ts';
import { StopMeter, type Stops } from '../stop-meter.ts';
import type { ServerRounds } from '../table.ts';
import type { WindowFigures } from '../window.ts';
import { restart } from './run-restart.ts';

/** In this order. */
export const MAINTENANCE_PHASES = ['quiet', 'snapshot', 'compaction', 'defrag'] as const;
type Phase = (typeof MAINTENANCE_PHASES)[number];

export type MaintenancePhaseFigures = SeenFigures & Stops & { readonly peakBytes: number };

export interface MemberMaintenanceFigures {
  readonly puts: WindowFigures;
  readonly putsPeakBytes: number;
  /** From the start of the process to the response to a linearizable read, after SIGKILL. */
  readonly killedMs: number;
  readonly restartMemory: MemberMemory;
  readonly phases: Readonly<Record<Phase, MaintenancePhaseFigures>>;
}

export interface MemberMaintenanceResult {
  readonly workload: 'member-maintenance';
  readonly liveBytes: number;
  readonly servers: readonly ServerRounds<MemberMaintenanceFigures>[];
}

/** Every so-manyth object is written twice, so that the compaction leaves garbage in every file. */
const UPDATE_STRIDE = 10;
/** A longer backlog ends the run. etcd serves nothing during a defragmentation. */
const BACKLOG_S_MAX = 600;

/** Throws BenchError. */
export async function runMemberMaintenance(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<MemberMaintenanceResult> {
  const objects = objectsOf('member-maintenance', options);
  const servers = await measureClusters(starts, options.rounds, (cluster) =>
    measure(cluster, objects, options),
  );
  return { workload: 'member-maintenance', liveBytes: objects.count * objects.valueBytes, servers };
}

async function measure(
  cluster: MeasuredCluster,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<MemberMaintenanceFigures> {
  const { endpoints, memory } = cluster;
  const member = await cluster.leader();
  const puts = await fill(cluster, objects, options);
  const updated = { ...objects, count: Math.ceil(objects.count / UPDATE_STRIDE) };
  await fill(cluster, { ...updated, stride: UPDATE_STRIDE }, options);
  const putsPeakBytes = memory.readOf(member).peakBytes;
  const killed = await restart(member, endpoints, async () => {
    await member.kill();
    memory.reset();
  });
  const restartMemory = await memory.readAfterIdle(member, options.idleMs);
  const phases = await withControl(endpoints, async (control) => {
    const measured = await maintain(cluster, control, objects, options);
    const found = await control.count(fromLatin1(PODS_PREFIX), prefixEnd(PODS_PREFIX));
    if (found === objects.count) return measured;
    throw new BenchError('BENCH_ANSWER', `${found} objects instead of ${objects.count}`);
  });
  return { puts, putsPeakBytes, killedMs: killed.ms, restartMemory, phases };
}

async function maintain(
  cluster: MeasuredCluster,
  control: ControlClient,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<Record<Phase, MaintenancePhaseFigures>> {
  const { endpoints, memory } = cluster;
  const member = await cluster.leader();
  const endpoint = cluster.endpointOf(member);
  const meter = new StopMeter(endpoint);
  const side = await SideThread.start();
  const actions: Record<Phase, () => Promise<unknown>> = {
    quiet: () => pause(options.phaseMs),
    snapshot: () => side.run('takeSnapshots', { endpoint, msMin: 0 }),
    compaction: async () => control.compactPhysically(await control.revision()),
    defrag: () => control.defragment(),
  };
  const perSecond = maintenancePutsPerSecond('member-maintenance', options);
  const load = {
    endpoints,
    requests: objectPuts(objects),
    perSecond,
    warmUpMs: options.phaseMs,
    toleratesErrors: true,
    inFlightMax: Math.ceil(perSecond * BACKLOG_S_MAX),
  };
  const seen: [Phase, Seen, Stops & { peakBytes: number }][] = [];
  try {
    await underSteadyLoad(control, load, async (loop) => {
      await meter.look();
      for (const phase of MAINTENANCE_PHASES) {
        memory.reset();
        const requests = await seenOf(loop, actions[phase]);
        const { peakBytes } = memory.readOf(member);
        seen.push([phase, requests, { ...(await meter.look()), peakBytes }]);
      }
    });
  } finally {
    await side.close();
  }
  return Object.fromEntries(
    seen.map(([phase, requests, rest]) => [phase, { ...seenFigures(requests), ...rest }]),
  ) as Record<Phase, MaintenancePhaseFigures>;
}
