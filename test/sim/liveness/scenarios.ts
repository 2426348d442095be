/** Which members of a liveness run fail, and when. */
import { defined } from '../../../src/base/assert.ts';
import type { Figures } from '../cluster/figures.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { Observations } from './observations.ts';
import { SICKNESSES, sicken } from './sickness.ts';

export const HEALTHY_SYNC_MS_MIN = 0.5;
export const HEALTHY_SYNC_MS_MAX = 10;
/** An election between healthy members takes two syncs, and its first commit a third. */
const VOTING_MS = 3 * HEALTHY_SYNC_MS_MAX;
/** Longer than every timeout and TTL. */
const STALL_MS = 15_000;

export interface ScenarioContext {
  readonly cluster: SimCluster;
  readonly random: SeededRandom;
  readonly seen: Observations;
  readonly figures: Figures;
  readonly electionMs: number;
}

export interface Scenario {
  /** The members whose clients must be served. */
  readonly served: readonly SimMachine[];
  /** The longest sync of those members. */
  readonly syncMs: number;
  /** With more leader changes than this, leadership circles. */
  readonly electionsMax: number;
  /** Runs the cluster until the last fault is injected. */
  inject(): Promise<void>;
}

export type ScenarioName = 'sick minority' | 'all disks slow' | 'stalled majority' | 'one firewall';

/** Each plans the faults of a cluster that has a leader. */
export const SCENARIOS: Readonly<Record<ScenarioName, (context: ScenarioContext) => Scenario>> = {
  'sick minority': planSickMinority,
  'all disks slow': planSlowDisks,
  'stalled majority': planStalledMajority,
  'one firewall': planFirewall,
};

function planSickMinority(context: ScenarioContext): Scenario {
  const { cluster, random, seen, figures, electionMs } = context;
  const sick = pickMembers(context, cluster.machines.length >= 5 && random.chance(750) ? 2 : 1);
  const moment = random.pick(['any time', 'any time', 'a transfer', 'an election'] as const);
  return {
    served: cluster.machines.filter((machine) => !sick.includes(machine)),
    syncMs: HEALTHY_SYNC_MS_MAX,
    // Each sick member may gain leadership once and lose it, after the provoked change.
    electionsMax: 2 * sick.length + (moment === 'any time' ? 0 : 1),
    async inject() {
      figures.add(`first fault at ${moment}`, 1);
      if (moment === 'a transfer') await startTransfer(context, sick);
      if (moment === 'an election') await startElection(context);
      for (const [at, machine] of sick.entries()) {
        if (at > 0) await awaitCampaign(context, random.upTo(4 * electionMs));
        const sickness = random.pick(SICKNESSES);
        const role = cluster.leaders.includes(machine) ? 'leader' : 'non-leader';
        figures.add(`fault ${sickness}, ${role}`, 1);
        seen.disruptionsMs.push(cluster.time.nowMs);
        sicken(machine, sickness, context);
      }
    },
  };
}

function planSlowDisks({ cluster, random, seen, electionMs }: ScenarioContext): Scenario {
  // On both sides of the election timeout; two syncs still fit into the request timeout.
  const syncMs = electionMs * (0.3 + random.upTo(2));
  return {
    served: cluster.machines,
    syncMs,
    // The leader's disk may be the first to show it.
    electionsMax: 1,
    inject() {
      cluster.trace.note(`fault: all syncs take up to ${Math.round(syncMs)} ms`);
      seen.disruptionsMs.push(cluster.time.nowMs);
      for (const { process } of cluster.machines) process.setSyncLatency(0.6 * syncMs, syncMs);
      return cluster.pass(3 * syncMs);
    },
  };
}

function planStalledMajority(context: ScenarioContext): Scenario {
  const { cluster, random, seen } = context;
  const { machines, time } = cluster;
  const quorum = (machines.length >> 1) + 1;
  const stalled = pickMembers(context, random.chance(750) ? quorum : machines.length);
  const sickness = random.pick(['hung disk', 'hung disk', 'hung WAL', 'hung backend'] as const);
  return {
    served: machines,
    syncMs: HEALTHY_SYNC_MS_MAX,
    // An election needs the WALs of a quorum. Without them the leader must stay, to renew leases.
    electionsMax: sickness === 'hung backend' ? 1 : 0,
    async inject() {
      const fromMs = time.nowMs;
      for (const machine of stalled) sicken(machine, sickness, context);
      await cluster.pass(STALL_MS);
      cluster.trace.note('fault: the disks recover');
      for (const machine of stalled) machine.calmDown();
      seen.outage = { fromMs, untilMs: time.nowMs };
      seen.disruptionsMs.push(time.nowMs);
    },
  };
}

/** One follower reports its leader as gone, again and again. */
function planFirewall({ cluster, random, electionMs }: ScenarioContext): Scenario {
  return {
    served: cluster.machines,
    syncMs: HEALTHY_SYNC_MS_MAX,
    electionsMax: 0,
    async inject() {
      const leader = defined(cluster.leaders[0], 'a healthy cluster has a leader');
      const follower = random.pick(cluster.machines.filter((machine) => machine !== leader));
      for (let times = 0; times < 4; times++) {
        cluster.network.healAll();
        await cluster.pass(random.upTo(electionMs));
        cluster.trace.note(`fault: ${follower.name} cannot dial ${leader.name}`);
        cluster.network.raiseFirewall(follower.host, leader.host);
        await cluster.pass(electionMs / 2);
      }
    },
  };
}

/** Often includes the leader. */
function pickMembers({ cluster, random }: ScenarioContext, count: number): SimMachine[] {
  const picked = new Set(random.chance(600) ? cluster.leaders.slice(0, 1) : []);
  while (picked.size < count) picked.add(random.pick(cluster.machines));
  return random.chance(700) ? [...picked] : [...picked].reverse();
}

/** Starts a leadership transfer from or to a member that is about to become sick. */
async function startTransfer(
  { cluster, random, seen }: ScenarioContext,
  sick: readonly SimMachine[],
): Promise<void> {
  const leader = defined(cluster.leaders[0], 'a healthy cluster has a leader');
  const followers = cluster.machines.filter((machine) => machine !== leader);
  const target = random.pick(sick.includes(leader) ? followers : sick);
  cluster.trace.note(`operator: transfers leadership from ${leader.name} to ${target.name}`);
  seen.disruptionsMs.push(cluster.time.nowMs);
  seen.transfersMs.push(cluster.time.nowMs);
  leader.process.member.raft.transferLeadership(target.process.member.raft.id);
  await passPartOfElection(cluster, random);
}

/** Drops the leader's messages until another member campaigns. */
async function startElection(context: ScenarioContext): Promise<void> {
  const { cluster, seen, electionMs } = context;
  seen.disruptionsMs.push(cluster.time.nowMs);
  const leader = defined(cluster.leaders[0], 'a healthy cluster has a leader');
  sicken(leader, 'cannot send', context);
  await awaitCampaign(context, 4 * electionMs);
  const [fromMs] = seen.electionsMs;
  if (fromMs !== undefined)
    seen.muted = { member: leader.name, fromMs, untilMs: cluster.time.nowMs };
  cluster.trace.note('fault: the links recover');
  cluster.network.healAll();
}

/** Runs into the next election, or for `maxMs` if none begins. */
async function awaitCampaign({ cluster, random }: ScenarioContext, maxMs: number): Promise<void> {
  const term = (): number => Math.max(...cluster.machines.map((m) => m.member?.raft.term ?? 0));
  const before = term();
  await cluster.stepUntil(() => term() > before, maxMs);
  await passPartOfElection(cluster, random);
}

/** Favours the early steps of the election, which follow each other most closely. */
function passPartOfElection(cluster: SimCluster, random: SeededRandom): Promise<void> {
  return cluster.stepUntil(() => false, random.upTo(random.upTo(VOTING_MS)));
}
