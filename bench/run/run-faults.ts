/** What the clients of two healthy members see of a fault of the third. */
import { setTimeout as pause } from 'node:timers/promises';
import { assert } from '../../src/base/assert.ts';
import type { MemberProcess } from '../../test/support/processes.ts';
import { until } from '../../test/support/until.ts';
import type { Endpoint } from '../load/connection-group.ts';
import { revisionOf, withControl } from '../load/control-client.ts';
import { generatedRequests } from '../load/request-set.ts';
import { isFlowing, relativeTo, type Sample } from '../load/timeline.ts';
import { KeySpace } from '../workloads/key-space.ts';
import { absentRequests, mixed, putRequests } from '../workloads/requests.ts';
import type { FaultName } from './faults.ts';
import { concurrentRounds, interleavedRounds } from './interleaved-rounds.ts';
import type { Server } from './servers.ts';
import { underSteadyLoad } from './steady-load.ts';
import type { ServerRounds } from './table.ts';

export interface FaultsOptions {
  readonly rounds: number;
  readonly faults: readonly FaultName[];
  /** The one of `faults` that a step of the plan measures. */
  readonly fault?: FaultName;
}

export interface FaultTrial {
  /** Time 0 is the start of the fault; in a rolling restart, of each member's stop. */
  readonly samples: readonly Sample[];
  readonly elections: number;
}

export interface FaultsResult {
  readonly workload: 'faults';
  readonly fault: FaultName;
  readonly servers: readonly ServerRounds<FaultTrial>[];
}

/** There are as many reads. */
export const FAULT_PUTS_PER_SECOND = 20;
const WARM_UP_MS = 500;
/** A heartbeat interval, so that faults do not always fall at the same point between two. */
const JITTER_MS = 100;
/** Beyond the longest election timeout: requests may flow at first, and stall at a later election. */
const FAULT_MS_MIN = 3000;
const FLOWING_REQUESTS = 4;

/** Throws BenchError. */
export async function runFaults(
  { fault, rounds }: FaultsOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<FaultsResult> {
  assert(fault !== undefined, 'the plan names a fault');
  const isRolling = fault === 'rolling-restart';
  // Restarts need CPU while they are measured. The other trials mostly wait for timeouts.
  const run = isRolling ? interleavedRounds : concurrentRounds;
  const servers = await run(starts, { rounds, measure: (server) => runTrial(server, isRolling) });
  return { workload: 'faults', fault, servers };
}

async function runTrial(server: Server, isRolling: boolean): Promise<FaultTrial> {
  const { cluster, fault, endpoints } = server;
  assert(cluster !== undefined && fault !== undefined, 'the cluster was started for a fault');
  const [leader, follower] = cluster.members as [MemberProcess, MemberProcess];
  await cluster.moveLeader(leader);
  // etcd reports the term of its last applied entry, which is current after a linearizable read.
  await revisionOf(endpoints);
  const { term } = await cluster.status(follower);
  const samples: Sample[] = [];
  // The leader restarts last, so that leadership moves only once.
  for (const member of isRolling ? cluster.members.toReversed() : [leader]) {
    const healthy = endpoints.filter((_, at) => cluster.members[at] !== member);
    const seen = await sampleDuring(healthy, async () => {
      await fault.inject?.(member);
      if (!isRolling) await pause(FAULT_MS_MIN);
    });
    samples.push(...seen);
  }
  const elections = (await cluster.status(follower)).term - term;
  // Not earlier: a repaired leader could still pass on the requests that it holds.
  await fault.repair?.(leader);
  await cluster.equalHash();
  return { samples, elections };
}

/** Sends until `action` has completed and requests succeed, then waits for the requests in flight. */
async function sampleDuring(
  healthy: readonly Endpoint[],
  action: () => Promise<void>,
): Promise<Sample[]> {
  const space = new KeySpace({ keys: 100, keyBytes: 32, valueBytes: 256 });
  const samples: Sample[] = [];
  const load = {
    // Puts and reads alternate, so each member needs two consecutive connections to get both.
    endpoints: healthy.flatMap((endpoint) => [endpoint, endpoint]),
    connections: 2 * healthy.length,
    requests: generatedRequests(
      mixed({ build: putRequests(space), share: 1 }, { build: absentRequests(space), share: 1 }),
    ),
    perSecond: 2 * FAULT_PUTS_PER_SECOND,
    warmUpMs: WARM_UP_MS + Math.random() * JITTER_MS,
    isRoundRobin: true,
    toleratesErrors: true,
    samples,
  };
  const originMs = await withControl(healthy, (control) =>
    underSteadyLoad(control, load, async () => {
      const startedAtMs = performance.now();
      await action();
      const sinceMs = performance.now();
      await until('requests succeed again', () => isFlowing(samples, sinceMs, FLOWING_REQUESTS));
      return startedAtMs;
    }),
  );
  return relativeTo(originMs, samples);
}
