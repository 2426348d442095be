/** One leader's failure, with writes in flight. */
import type { Figures } from '../cluster/figures.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { sicken } from '../liveness/sickness.ts';
import { SNAPSHOT_ENTRIES } from '../run/configuration.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { FailoverClient } from './failover-client.ts';

/** The requests of a round and its fault fall within this time: a few commits. */
const WINDOW_MS = 12;
const EXPIRY_MS_MAX = 3000;

const FAULTS = [
  'kill',
  'kill',
  'crash',
  'pause',
  'cut off',
  'cannot receive',
  'firewall',
  'transfer',
  'transfer and back',
] as const;

export interface FailoverContext {
  readonly cluster: SimCluster;
  readonly random: SeededRandom;
  readonly figures: Figures;
  readonly electionMs: number;
  /** Waits for longer than members do. */
  readonly patient: FailoverClient;
  /** Also those whose calls are cancelled, or pass their deadlines, during an election. */
  readonly clients: readonly FailoverClient[];
}

export class Round {
  readonly #context: FailoverContext;
  readonly #leader: SimMachine;
  /** The member whose writes get special treatment. */
  readonly #follower: SimMachine;

  constructor(context: FailoverContext, leader: SimMachine) {
    this.#context = context;
    this.#leader = leader;
    this.#follower = context.random.pick(context.cluster.machines.filter((m) => m !== leader));
  }

  /** Only the last round may exceed the quota, since the alarm blocks all later writes. */
  async run(isLast: boolean): Promise<void> {
    const { cluster, random, clients, patient, electionMs } = this.#context;
    if (isLast && random.chance(250)) return this.#exceedQuota();
    if (random.chance(50)) return this.#loseExpiry();
    if (random.chance(150)) await this.#skipWrite();
    if (random.chance(500)) {
      const delayMs = random.upTo(2 * electionMs);
      cluster.network.setExtraDelay(this.#follower.host, this.#leader.host, delayMs);
      patient.put(this.#follower);
    }
    for (let left = 2 + random.below(5); left > 0; left--) {
      cluster.control.after(random.upTo(WINDOW_MS), () =>
        random.pick(clients).send(random.pick(cluster.machines)),
      );
    }
    if (random.chance(150)) patient.updateMember(this.#follower);
    await cluster.stepUntil(() => false, random.upTo(WINDOW_MS));
    await this.#depose(random.pick(FAULTS));
  }

  async #depose(fault: (typeof FAULTS)[number]): Promise<void> {
    const { cluster, random, figures } = this.#context;
    const leader = this.#leader;
    figures.add(`fault ${fault}`, 1);
    if (fault !== 'transfer' && fault !== 'transfer and back') {
      sicken(leader, fault, this.#context);
      return this.#awaitSuccessor(leader);
    }
    const target = random.pick(cluster.machines.filter((machine) => machine !== leader));
    await this.#transfer(leader, target);
    // A delayed proposal then reaches its receiver as the leader of a later term.
    if (fault === 'transfer and back') await this.#transfer(target, leader);
  }

  async #transfer(from: SimMachine, to: SimMachine): Promise<void> {
    if (to.member === undefined) return;
    this.#context.cluster.trace.note(`operator: transfers leadership to ${to.name}`);
    from.member?.raft.transferLeadership(to.member.raft.id);
    await this.#awaitSuccessor(from);
  }

  #awaitSuccessor(leader: SimMachine): Promise<void> {
    const { cluster, electionMs } = this.#context;
    return cluster.stepUntil(() => (cluster.leaders[0] ?? leader) !== leader, 3 * electionMs);
  }

  /** The follower's write commits, but reaches the follower only within a snapshot. */
  async #skipWrite(): Promise<void> {
    const { cluster, patient, electionMs } = this.#context;
    const { network, monitor } = cluster;
    network.cut(this.#leader.host, this.#follower.host, 'refused');
    patient.put(this.#follower);
    await cluster.pass(WINDOW_MS);
    for (let n = 0; n < SNAPSHOT_ENTRIES + 2; n++) patient.put(this.#leader);
    await cluster.pass(electionMs / 2);
    network.heal(this.#leader.host, this.#follower.host);
    const { installed } = monitor;
    await cluster.stepUntil(() => monitor.installed > installed, electionMs);
  }

  /** The leader is cut off between proposing a lease expiry and sending it. */
  async #loseExpiry(): Promise<void> {
    const { cluster, patient, electionMs, figures } = this.#context;
    const isProposing = (): boolean => (this.#leader.member?.writes.pending ?? 0) > 0;
    patient.grant(this.#follower);
    await cluster.pass(electionMs);
    await cluster.stepUntil(isProposing, EXPIRY_MS_MAX);
    figures.add('failovers during a lease expiry', Number(isProposing()));
    await this.#depose('cut off');
  }

  /** The follower applies its write beyond the quota. The write then waits for a lost alarm. */
  async #exceedQuota(): Promise<void> {
    const { cluster, patient, electionMs, figures } = this.#context;
    const { member } = this.#follower;
    if (member === undefined) return;
    const { pending } = member.writes;
    patient.put(this.#follower);
    await cluster.stepUntil(() => member.writes.pending > pending, electionMs);
    this.#follower.process.isQuotaFull = true;
    figures.add('fault full-quota', 1);
    const { currentRevision } = member.store;
    const isRaising = (): boolean =>
      member.store.currentRevision > currentRevision && member.writes.pending > pending;
    await cluster.stepUntil(isRaising, electionMs);
    figures.add('failovers while a write awaits its alarm', Number(isRaising()));
    await this.#depose('kill');
  }
}
