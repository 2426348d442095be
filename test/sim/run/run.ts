/** What the episodes of a run share: the cluster, its faults, its backup, and the record of its clients. */

import { defined } from '../../../src/base/assert.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { electionTimeoutMs } from '../../../src/member/config/config.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { disarmAlarm } from '../../../src/member/runtime/tasks/async-calls.ts';
import { AlarmType, PutRequest } from '../../../src/pb/index.ts';
import { BackupOperator } from '../acts/backup-operator.ts';
import { HistoryRecorder } from '../check/history-recorder.ts';
import type { ClientPorts } from '../clients/sim-client.ts';
import { WorkloadState } from '../clients/workload-state.ts';
import { writeAsRoot } from '../clients/write-as-root.ts';
import { Faults } from '../cluster/faults.ts';
import { Figures } from '../cluster/figures.ts';
import type { SimClusterEvents } from '../cluster/sim-cluster.ts';
import { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { ProcessOptions } from '../member-process.ts';
import type { Host } from '../network/sim-network.ts';
import { ProcessTime } from '../process-time.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { PrintLine } from '../sim-trace.ts';
import { BACKUP, clusterOptionsOf, memberOptionsOf, selfHealingOf } from './configuration.ts';
import type { Traits } from './traits.ts';

const HEALED_MS = 120_000;
const ROUTINE_MS = 500;

export class Run {
  readonly traits: Traits;
  readonly random: SeededRandom;
  readonly options: ProcessOptions;
  readonly electionMs: number;
  readonly cluster: SimCluster;
  readonly backup: BackupOperator | undefined;
  readonly figures = new Figures();
  readonly recorder = new HistoryRecorder();
  readonly state: WorkloadState;
  readonly listeners = new Set<Partial<SimClusterEvents>>();
  /** The value of each key whose {@link put} was acknowledged. */
  readonly acknowledged = new Map<string, string>();
  /** The hosts of the current episode's own clients. */
  readonly guests: Host[] = [];
  /** When the cluster recovered from each episode. */
  readonly recoveriesMs: number[] = [];
  restartsMachines = true;
  clearsAlarms = true;
  /** Those of the last {@link underFaults}. */
  faults: Faults | undefined;
  readonly #clients: Host[] = [];

  constructor(traits: Traits, random: SeededRandom, print?: PrintLine) {
    this.traits = traits;
    this.random = random;
    this.options = memberOptionsOf(traits, random);
    this.electionMs = electionTimeoutMs(this.options);
    // In half of the runs a WAL record spans several sectors, so that a power loss can tear it.
    this.state = new WorkloadState(
      2 + random.below(9),
      8 + random.below(60) * random.pick([1, 25]),
    );
    const selfHealing = {
      config: selfHealingOf(traits),
      ...(traits.backup && { backup: BACKUP }),
      openStore: (time: ProcessTime) => defined(this.backup, 'a backup').openStore(time),
    };
    const options = { ...clusterOptionsOf(traits, random), members: this.options, selfHealing };
    this.cluster = new SimCluster(random.fork(), options, { print, events: this.#events() });
    if (traits.backup)
      this.backup = new BackupOperator(this.cluster, random.fork(), BACKUP, this.figures);
    this.cluster.control.every(ROUTINE_MS, () => this.#doRoutine());
  }

  get leader(): Member {
    return defined(this.cluster.leaders[0]?.member, 'there is a leader');
  }

  /** For a new client. One with a `state` of its own lasts until the end of the episode. */
  clientPorts(state = this.state): ClientPorts {
    const { cluster, recorder } = this;
    const { network, time } = cluster;
    const number = this.#clients.length + 1;
    const host = network.join(`c${number}`, new ProcessTime(time));
    this.#clients.push(host);
    if (state !== this.state) this.guests.push(host);
    return {
      number,
      network,
      host,
      recorder,
      state,
      random: this.random.fork(),
      endpoints: () => cluster.hosts,
    };
  }

  /** Puts an unrecorded key through any member. Resolves to whether that was acknowledged. */
  async put(key: string, value: string): Promise<boolean> {
    const member = servingMember(this.random.pick(this.cluster.machines));
    if (member === undefined) return false;
    const request = PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) });
    const isDone = await writeAsRoot(member, 'put', request);
    if (isDone) this.acknowledged.set(key, value);
    return isDone;
  }

  until(what: string, isOver: () => boolean): Promise<void> {
    return this.cluster.run(isOver, HEALED_MS, what);
  }

  /** Runs `act` under a new mix of faults. Afterwards, machines that are not switched off boot. */
  async underFaults(act: () => Promise<void>): Promise<void> {
    this.faults = new Faults(this.cluster, this.random.fork(), this.#clients, this.figures);
    this.faults.start();
    await act();
    this.faults.end();
    this.faults = undefined;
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

  /** What systemd and an operator on call do. */
  #doRoutine(): void {
    if (this.restartsMachines && this.faults === undefined) this.cluster.bootMissing();
    // Any other alarm is a false one, and fails the recovery.
    const mayBeFull = this.traits.reclaims || this.figures.of('fault full-quota') > 0;
    if (!this.clearsAlarms || !mayBeFull) return;
    for (const member of this.cluster.machines.flatMap((machine) => machine.member ?? []))
      for (const { memberID, alarm } of member.alarms.list(AlarmType.NOSPACE))
        if (member.raft.leader !== 0n) disarmAlarm(member, memberID, alarm).catch(() => undefined);
  }

  #events(): SimClusterEvents {
    const { listeners } = this;
    return {
      applied: (index, logged) => listeners.forEach((one) => one.applied?.(index, logged)),
      elected: (machine) => listeners.forEach((one) => one.elected?.(machine)),
      installed: (machine) => listeners.forEach((one) => one.installed?.(machine)),
      snapshotSaved: (machine, index) =>
        [...listeners, this.faults].forEach((one) => one?.snapshotSaved?.(machine, index)),
      writeSuspended: (machine) => this.faults?.writeSuspended(machine),
      ended: (machine) => this.faults?.bootLater(machine),
    };
  }
}

/** The machine's member, if it serves clients. */
export function servingMember({ member, isPublished }: SimMachine): Member | undefined {
  return isPublished && member?.conditions.state === undefined ? member : undefined;
}
