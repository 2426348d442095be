/** A cluster is filled, and recovers in three ways: by a restart, by a raft snapshot, and by a restore. */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { MemberProcess } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import { revisionOf, withControl } from '../load/control-client.ts';
import { saveSnapshot } from '../load/snapshot-reader.ts';
import { VALUE_BYTES_MIN } from '../workloads/key-space.ts';
import { type ObjectSet, objectPuts } from '../workloads/objects.ts';
import { writePuts } from '../workloads/preload.ts';
import { checkObjects, fill } from './fill.ts';
import { firstAnswer, POLL_MS, untilAnswered } from './first-answer.ts';
import { type MeasuredCluster, measureClusters } from './measured-cluster.ts';
import type { MemberMemory } from './memory-sampler.ts';
import { objectsOf, type RealSizeOptions } from './real-size.ts';
import { restart } from './run-restart.ts';
import type { Server } from './servers.ts';
import { etcdutlOf, restoreSnapshot } from './snapshot-restore.ts';
import { metricsOf } from './stop-meter.ts';
import type { ServerRounds } from './table.ts';
import { checkRevision, type WindowFigures } from './window.ts';

export interface ClusterRecoveryFigures {
  readonly puts: WindowFigures;
  /** Steady: while idle after the puts. Peak: from the first put until then. */
  readonly leaderMemory: MemberMemory;
  /** From the start of a follower's process to its response to a linearizable read. */
  readonly restartMs: number;
  /** The same for a follower that needs a snapshot. */
  readonly catchUpMs: number;
  /** Of the member that had most during the catch-up. */
  readonly catchUpPeakBytes: number;
  readonly saveMs: number;
  readonly snapshotBytes: number;
  readonly restoreMs: number;
}

export interface ClusterRecoveryResult {
  readonly workload: 'cluster-recovery';
  readonly liveBytes: number;
  readonly servers: readonly ServerRounds<ClusterRecoveryFigures>[];
}

/** The missed puts are small, so that they add raft entries but next to no data. */
const MISSED: ObjectSet = { count: 1000, valueBytes: VALUE_BYTES_MIN };
const SNAPSHOT_RECEIVED = /^etcd_network_snapshot_receive_success\{.*\} [1-9]/m;

/** Throws BenchError. */
export async function runClusterRecovery(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<ClusterRecoveryResult> {
  const objects = objectsOf('cluster-recovery', options);
  const servers = await measureClusters(starts, options.rounds, (cluster) =>
    measure(cluster, objects, options),
  );
  return { workload: 'cluster-recovery', liveBytes: objects.count * objects.valueBytes, servers };
}

async function measure(
  cluster: MeasuredCluster,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<ClusterRecoveryFigures> {
  // Fails now if the tool is missing, not after minutes.
  etcdutlOf(cluster.memberOptions.kind);
  const puts = await fill(cluster, objects, options);
  const leader = await cluster.leader();
  const leaderMemory = await cluster.memory.readAfterIdle(leader, options.idleMs);
  const follower = cluster.memberOtherThan(leader);
  const restarted = await restart(follower, [cluster.endpointOf(follower)], () => follower.kill());
  const catchUp = await catchUpBySnapshot(cluster, { leader, follower }, options);
  const restore = await saveAndRestore(cluster, leader, objects);
  return { puts, leaderMemory, restartMs: restarted.ms, ...catchUp, ...restore };
}

async function catchUpBySnapshot(
  cluster: MeasuredCluster,
  { leader, follower }: Readonly<Record<'leader' | 'follower', MemberProcess>>,
  options: RealSizeOptions,
): Promise<Pick<ClusterRecoveryFigures, 'catchUpMs' | 'catchUpPeakBytes'>> {
  const before = await revisionOf(cluster.endpoints);
  await follower.kill();
  const puts = objectPuts(MISSED, '/registry/leases/');
  const missed = await writePuts([cluster.endpointOf(leader)], puts, options.missedPuts, options);
  await pause(options.settleMs);
  cluster.memory.reset();
  const { ms } = await firstAnswer(follower, () => revisionOf([cluster.endpointOf(follower)]));
  const catchUpPeakBytes = Math.max(...cluster.memory.read().map(({ peakBytes }) => peakBytes));
  if (!SNAPSHOT_RECEIVED.test(await metricsOf(`http://${follower.endpoint}/metrics`))) {
    const text = 'the follower caught up without a snapshot: raise --missed-puts';
    throw new BenchError('BENCH_OPTIONS', text);
  }
  await withControl(cluster.endpoints, async (control) => {
    await checkRevision(control, before + missed);
    await control.hash();
  });
  return { catchUpMs: ms, catchUpPeakBytes };
}

/** Kills all members, so that the restore has the machine to itself. */
async function saveAndRestore(
  cluster: MeasuredCluster,
  source: MemberProcess,
  objects: ObjectSet,
): Promise<Pick<ClusterRecoveryFigures, 'saveMs' | 'snapshotBytes' | 'restoreMs'>> {
  const revision = await revisionOf(cluster.endpoints);
  // Both are in the member's directory, which is removed with the cluster.
  const file = join(source.folder, 'snapshot.db');
  const folder = join(source.folder, 'restored');
  const startedAtMs = performance.now();
  const snapshotBytes = await saveSnapshot({ endpoint: cluster.endpointOf(source), file });
  const saveMs = performance.now() - startedAtMs;
  await Promise.all(cluster.members.map((member) => member.kill()));

  const { ms, member } = await restoreSnapshot(file, folder, cluster.memberOptions);
  cluster.members.push(member);
  const endpoint = cluster.endpointOf(member);
  await untilAnswered(() => revisionOf([endpoint]), POLL_MS);
  await withControl([endpoint], (control) => checkRevision(control, revision));
  await checkObjects(endpoint, objects);
  // Before the cluster is disposed of: it writes to the directory of `source`.
  await member.kill();
  return { saveMs, snapshotBytes, restoreMs: ms };
}
