/** One run that checks liveness while a fault lasts: the clients of healthy members are served. */
import { electionTimeoutMs } from '../../../src/server/config/config.ts';
import type { MemberOptions } from '../../../src/server/member/member-options.ts';
import { recovered } from '../cluster/convergence.ts';
import { Figures } from '../cluster/figures.ts';
import { SimCluster, type SimClusterEvents } from '../cluster/sim-cluster.ts';
import {
  legacyPermilleOf,
  type SimulationOptions,
  type SimulationReport,
  skewOf,
} from '../cluster/simulation.ts';
import { SeededRandom } from '../seeded-random.ts';
import { OPTIONS_DEFAULT } from '../sim-member.ts';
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

/** At the default interval, these checks would take a fifth of a run's CPU time. */
const INVARIANTS_MS = 1000;

/** Slow disks would take longer for a burst than the bounds allow. */
const BURST_PERMILLE: Readonly<Record<ScenarioName, number>> = {
  'sick minority': 80,
  'all disks slow': 0,
  'stalled majority': 300,
  'one firewall': 0,
  'two faults': 0,
  'proxy restarts': 0,
  'replaced leader': 0,
  'killed candidate': 0,
};

const MEMBERS: Readonly<Partial<Record<ScenarioName, readonly number[]>>> = {
  'stalled majority': [1, 3, 3, 5],
  'killed candidate': [5],
};

/** By the remainder of the seed, divided by 20. All other seeds have a sick minority. */
const SCENARIO_OF_SEED: Readonly<Record<number, ScenarioName>> = {
  0: 'stalled majority',
  2: 'one firewall',
  3: 'two faults',
  5: 'all disks slow',
  7: 'replaced leader',
  10: 'stalled majority',
  12: 'proxy restarts',
  13: 'two faults',
  15: 'all disks slow',
  17: 'killed candidate',
};

/** Runs the liveness simulation of a seed. Rejects with SimulationError on a violation. */
export async function simulateLiveness(given: SimulationOptions): Promise<SimulationReport> {
  const random = new SeededRandom(given.seed);
  const name = scenarioOf(given);
  const hasBurst = random.chance(BURST_PERMILLE[name]);
  // A burst, or a majority that lags, would reach the scaled-down limits with any leader.
  const options = {
    ...drawOptions(random, name === 'sick minority' && !hasBurst),
    // Without PreVote, a member that cannot receive disrupts every leader, as in etcd.
    preVote: name !== 'one firewall' || given.seed % 40 >= 20,
  };
  const drawn = random.pick(MEMBERS[name] ?? [3, 3, 5]);
  let onElected: (() => void) | undefined;
  const context = await startCluster(
    { ...given, members: given.members ?? drawn },
    options,
    random,
    () => onElected?.(),
  );
  const { cluster, figures, electionMs } = context;
  const scenario = SCENARIOS[name](context);
  const hasLegacy = cluster.hosts.some(({ transport }) => transport?.isLegacy === true);
  const bounds = boundsOf(options, scenario, hasLegacy);
  const workload = new Workload({ served: scenario.served, bounds }, context);
  const isIdle = !hasBurst && random.chance(250);
  const title = `scenario ${name}${isIdle ? ', nearly idle' : ''}${hasBurst ? ', with a burst' : ''}`;
  cluster.trace.note(
    `${title}; ${cluster.machines.length} members, election timeout ${electionMs} ms`,
  );

  workload.prepare();
  onElected = () => workload.elected();
  await cluster.pass(electionMs / 4);
  if (!isIdle) workload.start();
  await cluster.pass(random.upTo(electionMs));
  if (hasBurst) workload.startBurst();
  await scenario.inject();
  await observe(context, workload, bounds, isIdle);
  workload.stop();
  await drain(context, bounds);
  checkLiveness(context, scenario, bounds, workload.recorder);

  figures.add(title, 1);
  addFigures(context, bounds);
  return { digest: cluster.trace.digest, figures };
}

function scenarioOf({ seed, members }: SimulationOptions): ScenarioName {
  if (members === 1) return 'stalled majority';
  return SCENARIO_OF_SEED[seed % 20] ?? 'sick minority';
}

function drawOptions(random: SeededRandom, isScaledDown: boolean): MemberOptions {
  // With 7 ticks, the minimum TTL is shortest in proportion to the election timeout.
  const options = { ...OPTIONS_DEFAULT, electionTicks: random.pick([5, 7, 7, 10]) };
  if (!isScaledDown) return options;
  const { memory } = options;
  return {
    ...options,
    // A hung backend blocks the apply loop only once the next batch is full.
    backendBatchLimit: random.pick([4, 16, 10_000]),
    memory: { ...memory, shares: { ...memory.shares, requestQueue: UNAPPLIED_BYTES } },
  };
}

/** Resolves when all members serve, on healthy disks. */
async function startCluster(
  { seed, members, threads, print }: SimulationOptions & { readonly members: number },
  options: MemberOptions,
  random: SeededRandom,
  onElected: () => void,
): Promise<ScenarioContext> {
  const seen = new Observations();
  const events = recordEvents(seen, () => cluster.time.nowMs, onElected);
  const clusterOptions = {
    founders: members,
    threads,
    members: options,
    invariantsMs: INVARIANTS_MS,
    legacyPermille: legacyPermilleOf(seed),
  };
  const cluster: SimCluster = new SimCluster(random.fork(), clusterOptions, { print, events });
  cluster.found(() => skewOf(random));
  await recovered(cluster);
  seen.electionsMs.length = 0;
  for (const { process } of cluster.machines) {
    process.setSyncLatency(HEALTHY_SYNC_MS_MIN, random.pick([1, 4, HEALTHY_SYNC_MS_MAX]));
  }
  return { cluster, random, seen, figures: new Figures(), electionMs: electionTimeoutMs(options) };
}

function recordEvents(
  seen: Observations,
  nowMs: () => number,
  onElected: () => void,
): SimClusterEvents {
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
    snapshotSaved: () => undefined,
    ended: () => undefined,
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

function addFigures({ cluster, seen, figures }: ScenarioContext, bounds: Bounds): void {
  figures.add('seeds', 1);
  figures.add('simulated ms', cluster.time.nowMs);
  figures.add('steps', cluster.steps);
  figures.addAll(cluster.monitor.proposals.figures);
  figures.addAll(cluster.network.figures);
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
