/** Which members of a liveness run fail, and when. */
import { defined } from '../../../src/base/assert.ts';
import type { Figures } from '../cluster/figures.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { Observations } from './observations.ts';
import { raiseFirewalls, SICKNESSES, sicken } from './sickness.ts';

export const HEALTHY_SYNC_MS_MIN = 0.5;
export const HEALTHY_SYNC_MS_MAX = 10;
/** An election between healthy members takes two syncs, and its first commit a third. */
const VOTING_MS = 3 * HEALTHY_SYNC_MS_MAX;
/** Longer than every timeout and TTL. */
const STALL_MS = 15_000;
/** Of a slow member: its commits then exceed the election timeout, although its votes do not. */
const SYNCS_PER_COMMIT = 2;
const HANGS = ['hung disk', 'hung disk', 'hung WAL', 'hung backend'] as const;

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
  /** The longest wait for a disk among the voters that a stalled leader's successor needs. */
  readonly successorWaitMs?: number;
  /** With more leader changes than this, leadership circles. */
  readonly electionsMax: number;
  /** Runs the cluster until the last fault is injected. */
  inject(): Promise<void>;
}

export type ScenarioName =
  | 'sick minority'
  | 'all disks slow'
  | 'stalled majority'
  | 'one firewall'
  | 'two faults'
  | 'proxy restarts'
  | 'replaced leader'
  | 'killed candidate';

/** Each plans the faults of a cluster that has a leader. */
export const SCENARIOS: Readonly<Record<ScenarioName, (context: ScenarioContext) => Scenario>> = {
  'sick minority': planSickMinority,
  'all disks slow': planSlowDisks,
  'stalled majority': planStalledMajority,
  'one firewall': planFirewall,
  'two faults': planTwoFaults,
  'proxy restarts': planProxyRestarts,
  'replaced leader': planReplacedLeader,
  'killed candidate': planKilledCandidate,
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
  const sickness = random.pick(HANGS);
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
      const leader = leaderOf(cluster);
      const follower = random.pick(cluster.machines.filter((machine) => machine !== leader));
      for (let times = 0; times < 4; times++) {
        cluster.network.healAll();
        await cluster.pass(random.upTo(electionMs));
        cluster.trace.note(`fault: ${follower.name} and ${leader.name} cannot dial each other`);
        cluster.network.raiseFirewall(follower.host, leader.host);
        cluster.network.raiseFirewall(leader.host, follower.host);
        await cluster.pass(electionMs / 2);
      }
    },
  };
}

/** A minority is sick, and each quorum of the others includes a member with slow syncs. */
function planTwoFaults(context: ScenarioContext): Scenario {
  const { cluster, random, seen, figures, electionMs } = context;
  const { machines } = cluster;
  const minority = machines.length >> 1;
  const sick = new Set(random.chance(800) ? [leaderOf(cluster)] : []);
  const count = 1 + random.below(minority);
  while (sick.size < count) sick.add(random.pick(machines));
  const served = machines.filter((machine) => !sick.has(machine));
  const slow = new Set<SimMachine>();
  while (slow.size + sick.size <= minority) slow.add(random.pick(served));
  // A vote that takes longer than the election timeout elects nobody.
  const syncMs = electionMs * (0.4 + random.upTo(0.45));
  return {
    served,
    syncMs,
    successorWaitMs: SYNCS_PER_COMMIT * syncMs,
    electionsMax: 2 * sick.size + slow.size,
    async inject() {
      seen.disruptionsMs.push(cluster.time.nowMs);
      for (const { name, process } of slow) {
        cluster.trace.note(`fault: ${name}: syncs take up to ${Math.round(syncMs)} ms`);
        process.setSyncLatency(0.8 * syncMs, syncMs, SYNCS_PER_COMMIT);
      }
      await cluster.pass(random.upTo(2 * electionMs));
      seen.disruptionsMs.push(cluster.time.nowMs);
      for (const machine of sick) {
        const sickness = random.pick(random.chance(600) ? HANGS : SICKNESSES);
        figures.add(`fault ${sickness}, beside slow syncs`, 1);
        sicken(machine, sickness, context);
      }
    },
  };
}

/** The connections to one member's peer port are reset, again and again. Those it dialled stay. */
function planProxyRestarts({ cluster, random, electionMs }: ScenarioContext): Scenario {
  return {
    served: cluster.machines,
    syncMs: HEALTHY_SYNC_MS_MAX,
    electionsMax: 0,
    async inject() {
      const { network, hosts } = cluster;
      for (let times = 0; times < 6; times++) {
        const { host } = random.chance(750) ? leaderOf(cluster) : random.pick(cluster.machines);
        cluster.trace.note(`fault: the proxy of ${host.name} restarts`);
        for (const peer of hosts) if (peer !== host) network.raiseFirewall(peer, host);
        await cluster.pass(random.upTo(electionMs / 2));
        network.healAll();
        // The streams reopen before another member's proxy restarts.
        await cluster.pass(electionMs / 2 + random.upTo(electionMs));
      }
    },
  };
}

/** The leader is reported as gone, and replaced long before it notices. Its clients still reach it. */
function planReplacedLeader({ cluster, random, seen, electionMs }: ScenarioContext): Scenario {
  const leader = leaderOf(cluster);
  const served = cluster.machines.filter((machine) => machine !== leader);
  return {
    served,
    syncMs: HEALTHY_SYNC_MS_MAX,
    electionsMax: 2,
    async inject() {
      seen.disruptionsMs.push(cluster.time.nowMs);
      // Responses to its earlier heartbeats then reach it after its successor's election.
      const delayMs = random.pick([0, 0.4 * electionMs]);
      for (const { host } of served) cluster.network.setExtraDelay(host, leader.host, delayMs);
      await cluster.pass(random.upTo(electionMs));
      // This starts a heartbeat round, which must not confirm the lease calls that arrive later.
      leader.process.member.leases.timeToLiveAsLeader(1n, false, () => undefined);
      await cluster.pass(VOTING_MS);
      cluster.trace.note(`fault: ${leader.name}: firewall, after delays of ${delayMs} ms`);
      seen.disruptionsMs.push(cluster.time.nowMs);
      raiseFirewalls(leader, cluster, true);
    },
  };
}

/** The leader is killed, and then its first successor, whose campaign has just raised the term. */
function planKilledCandidate(context: ScenarioContext): Scenario {
  const { cluster, seen, electionMs } = context;
  const leader = leaderOf(cluster);
  const idOf = ({ process }: SimMachine): bigint => process.member.raft.id;
  const followers = cluster.machines.filter((machine) => machine !== leader);
  // The lowest ID campaigns first. Three members cannot afford to lose it.
  const [first, ...others] = followers.toSorted((a, b) => Number(idOf(a) - idOf(b)));
  const candidate = others.length >= 3 ? first : undefined;
  const served = followers.filter((machine) => machine !== candidate);
  return {
    served,
    syncMs: HEALTHY_SYNC_MS_MAX,
    electionsMax: 2,
    async inject() {
      const { term } = leader.process.member.raft;
      seen.disruptionsMs.push(cluster.time.nowMs);
      sicken(leader, 'kill', context);
      if (candidate !== undefined) {
        const isRaised = (): boolean => served.some((m) => m.process.member.raft.term > term);
        await cluster.stepUntil(isRaised, 2 * electionMs);
        seen.disruptionsMs.push(cluster.time.nowMs);
        sicken(candidate, 'kill', context);
      }
      if (cluster.leaders.length === 0) seen.quickElectionMs = cluster.time.nowMs;
    },
  };
}

function leaderOf({ leaders }: SimCluster): SimMachine {
  return defined(leaders[0], 'a healthy cluster has a leader');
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
  const leader = leaderOf(cluster);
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
  const leader = leaderOf(cluster);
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
