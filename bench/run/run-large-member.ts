/** One member is filled with large objects, killed, restarted, stopped and restarted again. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { ObjectSet } from '../workloads/objects.ts';
import { checkObjects, fill } from './fill.ts';
import { type MeasuredCluster, measureClusters } from './measured-cluster.ts';
import type { MemberMemory } from './memory-sampler.ts';
import { objectsOf, type RealSizeOptions } from './real-size.ts';
import { restart } from './run-restart.ts';
import type { Server } from './servers.ts';
import type { ServerRounds } from './table.ts';
import type { WindowFigures } from './window.ts';

export interface LargeMemberFigures {
  readonly puts: WindowFigures;
  readonly putsPeakBytes: number;
  /** From the start of the process to the response to a linearizable read, after SIGKILL. */
  readonly killedMs: number;
  /** Steady: while idle after that restart. Peak: from the start of the process until then. */
  readonly restartMemory: MemberMemory;
  /** From SIGTERM to the exit. */
  readonly stopMs: number;
  /** Size of `member/snap/db` after that; 0 if the member gave up on writing it. */
  readonly databaseBytes: number;
  /** Like `killedMs`, after SIGTERM. */
  readonly stoppedMs: number;
}

export interface LargeMemberResult {
  readonly workload: 'large-member';
  readonly liveBytes: number;
  readonly servers: readonly ServerRounds<LargeMemberFigures>[];
}

/** Throws BenchError. */
export async function runLargeMember(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<LargeMemberResult> {
  const objects = objectsOf('large-member', options);
  const servers = await measureClusters(starts, options.rounds, (cluster) =>
    measure(cluster, objects, options),
  );
  return { workload: 'large-member', liveBytes: objects.count * objects.valueBytes, servers };
}

async function measure(
  cluster: MeasuredCluster,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<LargeMemberFigures> {
  const { endpoints, memory } = cluster;
  const member = await cluster.leader();
  const puts = await fill(cluster, objects, options);
  const putsPeakBytes = memory.readOf(member).peakBytes;
  const killed = await restart(member, endpoints, async () => {
    await member.kill();
    memory.reset();
  });
  const restartMemory = await memory.readAfterIdle(member, options.idleMs);
  let databaseBytes = 0;
  const stopped = await restart(member, endpoints, async () => {
    await member.stop();
    const database = join(member.dataDir, 'member', 'snap', 'db');
    databaseBytes = statSync(database, { throwIfNoEntry: false })?.size ?? 0;
  });
  await checkObjects(cluster.endpointOf(member), objects);
  return {
    puts,
    putsPeakBytes,
    killedMs: killed.ms,
    restartMemory,
    stopMs: stopped.exitMs,
    databaseBytes,
    stoppedMs: stopped.ms,
  };
}
