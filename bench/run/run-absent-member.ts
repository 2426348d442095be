/** Members of a filled cluster are away for a while, as for a reboot or an upgrade, and catch up. */
import { setTimeout as pause } from 'node:timers/promises';
import type { MemberProcess } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import { revisionOf, withControl } from '../load/control-client.ts';
import { type ObjectSet, objectPuts } from '../workloads/objects.ts';
import { writePuts } from '../workloads/preload.ts';
import { fill } from './fill.ts';
import { firstAnswer } from './first-answer.ts';
import { type MeasuredCluster, measureClusters } from './measured-cluster.ts';
import { absenceOf, objectsOf, type RealSizeOptions } from './real-size.ts';
import type { Server } from './servers.ts';
import { type SeenFigures, seenFigures, seenOf, underSteadyLoad } from './steady-load.ts';
import { metricsOf } from './stop-meter.ts';
import type { ServerRounds } from './table.ts';

export interface AbsentMemberFigures {
  readonly missedBytes: number;
  /** What the follower has received from its peers when it is back. */
  readonly sentBytes: number;
  /** From the start of the follower's process to its response to a linearizable read. */
  readonly backMs: number;
  /** Of the member that had most meanwhile. */
  readonly peakBytes: number;
  /** The puts of a steady load, while a follower returns from a second absence. */
  readonly underLoad: SeenFigures;
  /** Undefined if the follower was not back within {@link LOAD_MS_MAX}. */
  readonly loadedBackMs: number | undefined;
  /** From the first SIGTERM until the last member is back. */
  readonly rollingMs: number;
  /** The part of that from each SIGTERM to the exit. */
  readonly stopsMs: number;
}

export interface AbsentMemberResult {
  readonly workload: 'absent-member';
  readonly liveBytes: number;
  readonly servers: readonly ServerRounds<AbsentMemberFigures>[];
}

/** etcd 3.7.0 to 3.7.2 can stay behind under load, and even after it has ended. */
const LOAD_MS_MAX = 30_000;
const RECEIVED_BYTES = /^etcd_network_peer_received_bytes_total\{.*\} (\S+)/gm;

/** Throws BenchError. */
export async function runAbsentMember(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<AbsentMemberResult> {
  const objects = objectsOf('absent-member', options);
  const servers = await measureClusters(starts, options.rounds, (cluster) =>
    measure(cluster, objects, options),
  );
  return { workload: 'absent-member', liveBytes: objects.count * objects.valueBytes, servers };
}

async function measure(
  cluster: MeasuredCluster,
  objects: ObjectSet,
  options: RealSizeOptions,
): Promise<AbsentMemberFigures> {
  await fill(cluster, objects, options);
  const { missedPuts, perSecond, rollingPerSecond } = absenceOf(options);
  const leader = await cluster.leader();
  const follower = cluster.memberOtherThan(leader);
  const beAway = async (member: MemberProcess, other: MemberProcess): Promise<void> => {
    await member.kill();
    await writePuts([cluster.endpointOf(other)], objectPuts(objects), missedPuts, options);
    await pause(options.settleMs);
  };
  const start = (member: MemberProcess, timeoutMs?: number) =>
    firstAnswer(member, () => revisionOf([cluster.endpointOf(member)]), timeoutMs);
  const underLoad = (target: MemberProcess, rate: number, action: () => Promise<unknown>) => {
    const endpoints = [cluster.endpointOf(target)];
    const load = {
      endpoints,
      perSecond: rate,
      requests: objectPuts(objects),
      toleratesErrors: true,
    };
    return withControl(endpoints, (control) =>
      underSteadyLoad(control, { ...load, warmUpMs: 0 }, (loop) => seenOf(loop, action)),
    );
  };

  await beAway(follower, leader);
  cluster.memory.reset();
  const { ms: backMs } = await start(follower);
  const peakBytes = Math.max(...cluster.memory.read().map((memory) => memory.peakBytes));
  const metrics = await metricsOf(`http://${follower.endpoint}/metrics`);
  const sentBytes = [...metrics.matchAll(RECEIVED_BYTES)].reduce(
    (sum, [, bytes]) => sum + Number(bytes),
    0,
  );

  let stopsMs = 0;
  const startedAtMs = performance.now();
  for (const member of [...cluster.members.filter((one) => one !== leader), leader]) {
    await underLoad(member === leader ? follower : leader, rollingPerSecond, async () => {
      const signalledAtMs = performance.now();
      await member.stop();
      stopsMs += performance.now() - signalledAtMs;
      await start(member);
    });
  }
  const rollingMs = performance.now() - startedAtMs;
  await withControl(cluster.endpoints, (control) => control.hash());

  // Last, since the follower may never come back.
  const newLeader = await cluster.leader();
  const absent = cluster.memberOtherThan(newLeader);
  await beAway(absent, newLeader);
  let loadedBackMs: number | undefined;
  const seen = await underLoad(newLeader, perSecond, async () => {
    loadedBackMs = (await start(absent, LOAD_MS_MAX).catch(unlessStalled))?.ms;
  });
  if (loadedBackMs !== undefined) await withControl(cluster.endpoints, (control) => control.hash());
  const missedBytes = missedPuts * objects.valueBytes;
  return {
    missedBytes,
    sentBytes,
    backMs,
    peakBytes,
    underLoad: seenFigures(seen),
    loadedBackMs,
    rollingMs,
    stopsMs,
  };
}

function unlessStalled(error: unknown): undefined {
  if (error instanceof BenchError && error.code === 'BENCH_STALLED') return undefined;
  throw error;
}
