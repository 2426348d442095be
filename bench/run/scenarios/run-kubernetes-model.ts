/** A cluster under the load of the Kubernetes model, through a list, a snapshot and member changes. */
import { setTimeout as pause } from 'node:timers/promises';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import type { MemberProcess } from '../../../test/support/processes.ts';
import { BenchError } from '../../bench-error.ts';
import { ClosedLoop } from '../../load/closed-loop.ts';
import { ConnectionGroup, type Endpoint } from '../../load/connection-group.ts';
import { LONG_STALL_MS, revisionOf, withControl } from '../../load/control-client.ts';
import { withPeriodicCompaction } from '../../load/periodic-compaction.ts';
import { generatedRequests } from '../../load/request-set.ts';
import { SideThread } from '../../load/side-thread.ts';
import { ModelRequests } from '../../workloads/model-requests.ts';
import { prefixEnd } from '../../workloads/registry.ts';
import { type CpuUsed, startCpuMeter } from '../cpu-meter.ts';
import { POLL_MS, untilAnswered } from '../first-answer.ts';
import { type MeasuredCluster, measureClusters } from '../measured-cluster.ts';
import { replaceMember } from '../member-replacement.ts';
import {
  type ModelLoad,
  type ModelPhases,
  type PhaseFigures,
  underModelLoad,
  watchedPrefixes,
} from '../model-load.ts';
import { modelLoadOf, type RealSizeOptions } from '../real-size.ts';
import type { Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';

/** In this order. */
export const MODEL_PHASES = ['steady', 'list', 'snapshot', 'restart', 'replace'] as const;

export interface KubernetesModelFigures {
  readonly phases: Readonly<Record<(typeof MODEL_PHASES)[number], PhaseFigures>>;
  /** During the steady phase. */
  readonly cpu: CpuUsed;
  readonly elections: number;
}

export interface KubernetesModelResult {
  readonly workload: 'kubernetes-model';
  readonly liveBytes: number;
  readonly nodes: number;
  /** The target rate. */
  readonly writesPerSecond: number;
  readonly servers: readonly ServerRounds<KubernetesModelFigures>[];
}

const REGISTRY = '/registry/';

/** Throws BenchError. */
export async function runKubernetesModel(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<KubernetesModelResult> {
  const { liveBytes, writesPerSecond } = modelLoadOf(options);
  const { nodes, rounds } = options;
  const servers = await measureClusters(starts, rounds, (cluster) => measure(cluster, options));
  return { workload: 'kubernetes-model', liveBytes, nodes, writesPerSecond, servers };
}

async function measure(
  cluster: MeasuredCluster,
  options: RealSizeOptions,
): Promise<KubernetesModelFigures> {
  const { compactionIntervalMs, durationMs, ...model } = modelLoadOf(options);
  const requests = new ModelRequests(model);
  const { endpoints, memory } = cluster;
  const load = { model, requests, endpoints, memory, warmUpMs: options.phaseMs };
  // This member receives the compactions and membership changes, so it is never stopped.
  const stable = await cluster.leader();
  const stableEndpoint = cluster.endpointOf(stable);
  await preload(stableEndpoint, requests);
  const term = (): Promise<number> => withControl(cluster.endpoints, (control) => control.term());
  const termBefore = await term();
  const [intact, degraded] = await withPeriodicCompaction(
    stableEndpoint,
    compactionIntervalMs,
    async () =>
      [
        await measureIntact(cluster, load, durationMs),
        await measureDegraded(cluster, load, stable),
      ] as const,
  );
  await checkStore(cluster, requests.keys, intact.doubtful + degraded.doubtful);
  return {
    phases: { ...intact.phases, ...degraded.phases },
    cpu: intact.cpu,
    elections: (await term()) - termBefore,
  };
}

async function preload(endpoint: Endpoint, requests: ModelRequests): Promise<void> {
  const group = new ConnectionGroup([endpoint], 1, LONG_STALL_MS);
  try {
    for (const request of requests.preload()) {
      await new ClosedLoop(
        group,
        1,
        generatedRequests(() => request),
      ).run(1);
    }
  } finally {
    group.close();
  }
}

/** The phases in which all members serve. */
async function measureIntact(
  cluster: MeasuredCluster,
  load: ModelLoad,
  durationMs: number,
): Promise<ModelPhases<'steady' | 'list' | 'snapshot'> & { readonly cpu: CpuUsed }> {
  // By role, so that both servers do the same work on the same kind of member.
  const endpoint = cluster.endpointOf(cluster.memberOtherThan(await cluster.leader()));
  const side = await SideThread.start();
  try {
    let cpu!: CpuUsed;
    const measured = await underModelLoad(load, {
      async steady(signal) {
        const readCpu = startCpuMeter(cluster.pids);
        await pause(durationMs, undefined, { signal });
        cpu = readCpu();
      },
      list: () => side.run('listPrefixes', { endpoint, prefixes: watchedPrefixes(load.model) }),
      snapshot: () => side.run('takeSnapshots', { endpoint, msMin: 0 }),
    });
    return { ...measured, cpu };
  } finally {
    await side.close();
  }
}

/** The phases in which a follower is down, and the API servers use the other members. */
async function measureDegraded(
  cluster: MeasuredCluster,
  load: ModelLoad,
  stable: MemberProcess,
): Promise<ModelPhases<'restart' | 'replace'>> {
  const follower = cluster.memberOtherThan(stable, await cluster.leader());
  const endpoints = cluster.members
    .filter((member) => member !== follower)
    .map((member) => cluster.endpointOf(member));
  return underModelLoad(
    { ...load, endpoints },
    {
      async restart() {
        await follower.stop();
        follower.spawn();
        await untilAnswered(() => revisionOf([cluster.endpointOf(follower)]), POLL_MS);
      },
      replace: () => replaceMember(cluster, follower, cluster.endpointOf(stable)),
    },
  );
}

/** Throws BENCH_ANSWER unless all members have the same KV hash, and `keys` ± `doubtful` keys. */
function checkStore({ endpoints }: MeasuredCluster, keys: number, doubtful: number): Promise<void> {
  return withControl(endpoints, async (control) => {
    await control.hash();
    const found = await control.count(fromLatin1(REGISTRY), prefixEnd(REGISTRY));
    if (Math.abs(found - keys) <= doubtful) return;
    const text = `the store has ${found} keys; by the acknowledged writes it should have ${keys}`;
    throw new BenchError('BENCH_ANSWER', text);
  });
}
