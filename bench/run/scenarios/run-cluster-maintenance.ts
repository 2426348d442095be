/** A large cluster has a member replaced, is restarted and is backed up, all under a steady load. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { MemberProcess } from '../../../test/support/processes.ts';
import { revisionOf, withControl } from '../../load/control-client.ts';
import { SideThread } from '../../load/side-thread.ts';
import { type ObjectSet, objectPuts } from '../../workloads/objects.ts';
import { fill } from '../fill.ts';
import { firstAnswer, POLL_MS, untilAnswered } from '../first-answer.ts';
import { type MeasuredCluster, measureClusters } from '../measured-cluster.ts';
import { removedDirectoryOf, replaceMember } from '../member-replacement.ts';
import { maintenancePutsPerSecond, objectsOf, type RealSizeOptions } from '../real-size.ts';
import type { Server } from '../servers.ts';
import { etcdutlOf, restoreSnapshot } from '../snapshot-restore.ts';
import { type SeenFigures, seenFigures, seenOf, underSteadyLoad } from '../steady-load.ts';
import type { ServerRounds } from '../table.ts';

/** In this order. */
export const CLUSTER_STEPS = [
  'quiet',
  'replace',
  'restart old follower',
  'restart new follower',
  'restart leader',
  'save',
] as const;
type Step = (typeof CLUSTER_STEPS)[number];

/** `peakBytes` is of the member that had most. */
export type StepFigures = SeenFigures & { readonly peakBytes: number };

export interface ClusterMaintenanceFigures {
  readonly steps: Readonly<Record<Step, StepFigures>>;
  readonly restoreMs: number;
  /** From the end of the restore to the restored member's response to a linearizable read. */
  readonly restoredStartMs: number;
}

export interface ClusterMaintenanceResult {
  readonly workload: 'cluster-maintenance';
  readonly liveBytes: number;
  readonly servers: readonly ServerRounds<ClusterMaintenanceFigures>[];
}

/** Throws BenchError. */
export async function runClusterMaintenance(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<ClusterMaintenanceResult> {
  const workload = 'cluster-maintenance';
  const objects = objectsOf(workload, options);
  const servers = await measureClusters(starts, options.rounds, (cluster) =>
    measure(cluster, objects, options),
  );
  return { workload, liveBytes: objects.count * objects.valueBytes, servers };
}

async function measure(
  cluster: MeasuredCluster,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<ClusterMaintenanceFigures> {
  // Fails now if the tool is missing, not after minutes.
  etcdutlOf(cluster.memberOptions.kind);
  // Large txns would be quicker, but etcd would hold all their data in its raft log, in memory.
  await fill(cluster, objects, options);
  const steps = {} as Record<Step, StepFigures>;
  const measureStep = async (step: Step, loaded: MemberProcess, action: () => Promise<unknown>) => {
    const endpoints = [cluster.endpointOf(loaded)];
    const load = {
      endpoints,
      requests: objectPuts(objects),
      perSecond: maintenancePutsPerSecond('cluster-maintenance', options),
      warmUpMs: options.phaseMs,
      toleratesErrors: true,
    };
    const seen = await withControl(endpoints, (control) =>
      underSteadyLoad(control, load, (loop) => {
        cluster.memory.reset();
        return seenOf(loop, action);
      }),
    );
    const peakBytes = Math.max(...cluster.memory.read().map((memory) => memory.peakBytes));
    steps[step] = { ...seenFigures(seen), peakBytes };
  };
  const restart = async (member: MemberProcess): Promise<void> => {
    await member.stop();
    await firstAnswer(member, () => revisionOf([cluster.endpointOf(member)]));
  };

  const leader = await cluster.leader();
  const lost = cluster.memberOtherThan(leader);
  const old = cluster.memberOtherThan(leader, lost);
  await measureStep('quiet', leader, () => pause(options.phaseMs));
  await measureStep('replace', leader, () =>
    replaceMember(cluster, lost, cluster.endpointOf(leader)),
  );
  await rm(removedDirectoryOf(lost), { recursive: true });
  const added = cluster.memberOtherThan(leader, old);
  await measureStep('restart old follower', leader, () => restart(old));
  await measureStep('restart new follower', leader, () => restart(added));
  await measureStep('restart leader', old, () => restart(leader));

  // The first leader is a follower now. Its directory is removed with the cluster.
  const file = join(leader.folder, 'snapshot.db');
  const side = await SideThread.start();
  try {
    await measureStep('save', old, () =>
      side.run('saveSnapshot', { endpoint: cluster.endpointOf(leader), file }),
    );
  } finally {
    await side.close();
  }
  return { steps, ...(await restoreAndCompare(cluster, file, join(leader.folder, 'restored'))) };
}

/** Throws BENCH_ANSWER unless all members have the restored member's KV hash at its revision. */
async function restoreAndCompare(
  cluster: MeasuredCluster,
  file: string,
  folder: string,
): Promise<Omit<ClusterMaintenanceFigures, 'steps'>> {
  const { ms, member } = await restoreSnapshot(file, folder, cluster.memberOptions);
  const startedAtMs = performance.now();
  cluster.members.push(member);
  const revision = await untilAnswered(() => revisionOf([cluster.endpointOf(member)]), POLL_MS);
  const restoredStartMs = performance.now() - startedAtMs;
  await withControl(cluster.endpoints, (control) => control.hash(revision));
  // Before the cluster is disposed of: it writes to another member's directory.
  await member.kill();
  return { restoreMs: ms, restoredStartMs };
}
