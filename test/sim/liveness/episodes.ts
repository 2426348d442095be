import type { SimClusterEvents } from '../cluster/sim-cluster.ts';
import { revokeLeases } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import { PREDICTABLE } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import type { Choices } from '../run/traits.ts';
import { USUAL_LIMITS } from '../run/traits.ts';
import { type Bounds, boundsOf } from './bounds.ts';
import { checkLiveness } from './check-liveness.ts';
import { mayFail } from './check-requests.ts';
import { Observations } from './observations.ts';
import {
  HEALTHY_SYNC_MS_MAX,
  HEALTHY_SYNC_MS_MIN,
  SCENARIOS,
  type ScenarioContext,
  type ScenarioName,
} from './scenarios.ts';
import { UNAPPLIED_BYTES, UNAPPLIED_PUTS, Workload } from './workload.ts';

const NEEDS: Choices = {
  ...PREDICTABLE,
  ...USUAL_LIMITS,
  // With 7 ticks, the minimum TTL is shortest in proportion to the election timeout.
  electionTicks: [5, 7, 7, 10],
  // Without PreVote, a member that cannot receive disrupts every leader, as in etcd.
  preVote: [true],
  fastLeaseKeepAlive: [true],
};
/** A hung backend blocks the apply loop only once the next batch is full. */
const SMALL_LIMITS: Choices = {
  backendBatchLimit: [4, 16, 10_000],
  requestQueueBytes: [UNAPPLIED_BYTES],
};

/** A burst, or a majority that lags, would reach the small limits with any leader. Slow disks would take too long for a burst. */
const VARIANTS: readonly [weight: number, ScenarioName, Choices?, burstPermille?: number][] = [
  [9, 'sick minority', SMALL_LIMITS],
  [1, 'sick minority', {}, 1000],
  [2, 'stalled majority', { founders: [1, 3, 3, 5] }, 300],
  [2, 'two faults'],
  // A cramped backend commits 2 kB per sync, which is less than the clients write meanwhile.
  [2, 'all disks slow', { cramped: [false] }],
  [1, 'one firewall', { preVote: [true, false] }],
  [1, 'replaced leader'],
  [1, 'proxy restarts'],
  [1, 'killed candidate', { founders: [5] }],
];

export const LIVENESS_EPISODES = VARIANTS.flatMap(([length, name, needs, burstPermille = 0]) =>
  Array.from(
    { length },
    (): Episode => ({
      name,
      load: 'own',
      needs: { ...NEEDS, ...needs },
      run: (run) => play(run, name, run.random.chance(burstPermille)),
    }),
  ),
);

async function play(run: Run, name: ScenarioName, hasBurst: boolean): Promise<void> {
  const { cluster, random, figures, electionMs, options } = run;
  const context = { cluster, random, figures, electionMs, seen: new Observations() };
  setHealthySyncs(run);
  const scenario = SCENARIOS[name](context);
  const hasLegacy = cluster.hosts.some(({ transport }) => transport?.isLegacy === true);
  const bounds = boundsOf(options, scenario, hasLegacy);
  const workload = new Workload({ served: scenario.served, bounds }, context, run);
  const events = recordEvents(
    context.seen,
    () => cluster.time.nowMs,
    () => workload.elected(),
  );
  run.listeners.add(events);
  const isIdle = !hasBurst && random.chance(250);
  workload.prepare();
  await cluster.pass(electionMs / 4);
  if (!isIdle) workload.start();
  await cluster.pass(random.upTo(electionMs));
  if (hasBurst) workload.startBurst();
  await scenario.inject();
  await observe(context, workload, bounds, isIdle);
  workload.stop();
  await drain(context, bounds);
  run.listeners.delete(events);
  checkLiveness(context, scenario, bounds);
  addFigures(context, bounds);
  setHealthySyncs(run);
  await revokeLeases(run);
}

function setHealthySyncs({ cluster, random }: Run): void {
  for (const { process } of cluster.machines.filter(({ member }) => member !== undefined))
    process.setSyncLatency(HEALTHY_SYNC_MS_MIN, random.pick([1, 4, HEALTHY_SYNC_MS_MAX]));
}

function recordEvents(
  seen: Observations,
  nowMs: () => number,
  onElected: () => void,
): Partial<SimClusterEvents> {
  return {
    applied: (_, { kind, request }) => {
      if (kind === 'leaseGrant') {
        // A grant can take effect although its client gets an error.
        const ttlMs = 1000 * request.TTL;
        seen.leases.push({ lease: request.ID, kind: 'maybeRenewed', untilMs: nowMs(), ttlMs });
      } else if (kind === 'leaseRevoke') {
        seen.leases.push({ lease: request.ID, kind: 'gone', atMs: nowMs() });
        seen.abandoned.delete(request.ID);
      }
    },
    elected: () => {
      seen.electionsMs.push(nowMs());
      onElected();
    },
    installed: ({ name }) => seen.installs.push({ member: name, atMs: nowMs() }),
  };
}

/** Runs beyond the longest failover and, under load, beyond the limit of unapplied bytes. */
async function observe(
  { cluster, random, seen, electionMs }: ScenarioContext,
  workload: Workload,
  { failoverMs }: Bounds,
  isIdle: boolean,
): Promise<void> {
  const before = seen.requests.length;
  const grantMs = random.upTo(failoverMs);
  await cluster.pass(grantMs);
  workload.grantLeases();
  await cluster.pass(failoverMs - grantMs + electionMs);
  // The first grants may have been lost with the leader, and an idle run sends no others.
  if (isIdle) return workload.grantLeases();
  const puts = (): number =>
    seen.requests.slice(before).filter(({ kind }) => kind === 'put').length;
  while (puts() < 1.5 * UNAPPLIED_PUTS) await cluster.pass(electionMs);
}

/** Runs until each request and abandoned lease has either completed or exceeded its bound. */
async function drain(
  { cluster, seen, electionMs }: ScenarioContext,
  bounds: Bounds,
): Promise<void> {
  const { time } = cluster;
  const requests = [...seen.requests];
  const isPending = (): boolean =>
    seen.abandoned.size > 0 ||
    requests.some((request) => request.outcome === undefined && !mayFail(request, seen, bounds));
  // Twice, since an election restarts every TTL.
  const endMs = time.nowMs + 2 * (bounds.ttlMsMax + bounds.expiryMs);
  while (isPending() && time.nowMs < endMs) await cluster.pass(electionMs / 4);
}

function addFigures({ seen, figures }: ScenarioContext, bounds: Bounds): void {
  figures.add('leader changes', seen.electionsMs.length);
  for (const request of seen.requests) {
    figures.add(
      `request ${request.kind} ${mayFail(request, seen, bounds) ? 'exempt' : 'checked'}`,
      1,
    );
  }
  for (const { observer } of seen.sightings) figures.add(`revocations seen by ${observer}`, 1);
  for (const kind of ['held', 'revoked', 'gone']) {
    const leases = seen.leases.filter((fact) => fact.kind === kind).map(({ lease }) => lease);
    figures.add(`leases ${kind}`, new Set(leases).size);
  }
}
