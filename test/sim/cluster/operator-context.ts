/** What the acts and the checks of an operator's run share: the cluster, its writers and its backup. */
import { defined } from '../../../src/base/assert.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { PutRequest } from '../../../src/pb/index.ts';
import { BackupError } from '../../../src/server/backup/backup-error.ts';
import type { SelfHealingConfig } from '../../../src/server/config/self-healing-config.ts';
import type { Member } from '../../../src/server/member/member.ts';
import { propose } from '../../../src/server/member/tasks/async-calls.ts';
import type { ProcessTime } from '../process-time.ts';
import { SeededRandom } from '../seeded-random.ts';
import { BackupOperator } from './backup-operator.ts';
import { drawMechanisms } from './configuration.ts';
import { Faults } from './faults.ts';
import { Figures } from './figures.ts';
import { SimCluster } from './sim-cluster.ts';
import type { SimMachine } from './sim-machine.ts';
import type { SimulationOptions } from './simulation.ts';

const BACKUP = {
  place: { folder: '' },
  recipients: [],
  backupIntervalMs: 4000,
  backupLogIntervalMs: 300,
  backupRetentionMs: 15_000,
};
export const SELF_HEALING: SelfHealingConfig = {
  autoReclaimRetentionMs: undefined,
  autoPromoteLearners: true,
  autoRejoin: true,
  autoJoinUrls: [],
  absentMemberTimeMs: 0,
  autoRepairIntervalMs: 4000,
  slowDiskThresholdMs: 0,
};
const HEALED_MS = 120_000;

/** An act begins with a healthy cluster, and leaves one that recovers without further help. */
export interface OperatorStep {
  readonly name: string;
  run(context: OperatorContext): Promise<void>;
}

export class OperatorContext {
  readonly random: SeededRandom;
  readonly cluster: SimCluster;
  readonly figures = new Figures();
  readonly backup: BackupOperator;
  /** The value of each key whose put was acknowledged. */
  readonly acknowledged = new Map<string, string>();
  /** Those of the last {@link underFaults}. They also boot machines that are down. */
  faults: Faults;
  /** False for one seed in four, whose members have only `--auto-rejoin`. */
  readonly repairs: boolean;

  constructor({ seed, members: founders, print }: SimulationOptions) {
    const random = new SeededRandom(seed);
    const snapshots = {
      snapshotCount: 10 + random.below(60),
      snapshotCatchupEntries: 5,
      logBytesMax: 1 << 20,
      maxWals: 2,
      maxSnapshots: 2,
    };
    const members = { electionTicks: 10, preVote: true, strictReconfigCheck: true, snapshots };
    this.repairs = seed % 4 !== 0;
    const selfHealing = {
      config: this.repairs ? SELF_HEALING : { ...SELF_HEALING, autoRepairIntervalMs: 0 },
      backup: BACKUP,
      openStore: (time: ProcessTime) => this.backup.openStore(time),
    };
    const events = {
      applied: () => undefined,
      snapshotSaved: (machine: SimMachine, index: number) =>
        this.faults.snapshotSaved(machine, index),
      ended: (machine: SimMachine) => this.faults.bootLater(machine),
    };
    this.random = random;
    this.cluster = new SimCluster(
      random.fork(),
      {
        ...drawMechanisms(random),
        founders: founders ?? random.pick([3, 3, 3, 5]),
        members,
        selfHealing,
      },
      { print, events },
    );
    this.faults = this.#newFaults();
    this.backup = new BackupOperator(this.cluster, random.fork(), BACKUP, this.figures);
  }

  get leader(): Member {
    return defined(this.cluster.leaders[0]?.member, 'there is a leader');
  }

  /** Puts through any member, which has to serve clients. */
  async put(key: string, value: string): Promise<void> {
    const member = servingMember(this.random.pick(this.cluster.machines));
    if (member === undefined) throw new BackupError('BACKUP_REJECTED', 'it does not serve');
    const request = PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) });
    await propose(member, 'put', request);
    this.acknowledged.set(key, value);
  }

  until(what: string, isOver: () => boolean): Promise<void> {
    return this.cluster.run(isOver, HEALED_MS, what);
  }

  /** Runs `act` under a new mix of faults. Afterwards, machines that are not switched off boot. */
  async underFaults(act: () => Promise<void>): Promise<void> {
    this.faults = this.#newFaults();
    this.faults.start();
    await act();
    this.faults.end();
  }

  /** Cuts the power, and keeps the machine down until {@link switchOn}. */
  switchOff(machine: SimMachine): void {
    this.cluster.monitor.ended(machine);
    machine.isSwitchedOff = true;
    machine.crash('power');
  }

  switchOn(machine: SimMachine): void {
    machine.isSwitchedOff = false;
    if (!machine.isUp) machine.boot();
  }

  /** Switches the machines on in a random order, at random intervals. */
  async switchOnInAnyOrder(machines: readonly SimMachine[]): Promise<void> {
    for (const machine of this.random.shuffle(machines)) {
      this.switchOn(machine);
      await this.cluster.pass(this.random.upTo(this.random.pick([10, 500, 4000])));
    }
  }

  #newFaults(): Faults {
    return new Faults(this.cluster, this.random.fork(), () => []);
  }
}

/** The machine's member, if it serves clients. */
export function servingMember({ member, isPublished }: SimMachine): Member | undefined {
  return isPublished && member?.conditions.state === undefined ? member : undefined;
}
