/**
 * A run of members that look after themselves. Under writes, and with nobody to help, one mishap follows
 * the other. In the end no answered write is lost, all hold the same, and restores equal what happened.
 */
import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { AlarmType, PutRequest } from '../../../src/pb/index.ts';
import { BackupError } from '../../../src/server/backup/backup-error.ts';
import { catalogOf, endOf } from '../../../src/server/backup/catalog.ts';
import type { SelfHealingConfig } from '../../../src/server/config/self-healing-config.ts';
import { propose, reconfigure } from '../../../src/server/member/tasks/async-calls.ts';
import { alterBackend } from '../../support/altered-state.ts';
import { contentOf, restored } from '../../support/restored.ts';
import { memoryStore } from '../memory-store.ts';
import type { ProcessTime } from '../process-time.ts';
import { SeededRandom } from '../seeded-random.ts';
import { SimDisks } from '../sim-disks.ts';
import { checkSame, recovered } from './convergence.ts';
import { Faults } from './faults.ts';
import { Figures } from './figures.ts';
import { SimCluster } from './sim-cluster.ts';
import type { SimMachine } from './sim-machine.ts';
import type { SimulationOptions, SimulationReport } from './simulation.ts';

const BACKUP = {
  place: { folder: '' },
  recipients: [],
  backupIntervalMs: 8000,
  backupLogIntervalMs: 500,
  backupRetentionMs: 30_000,
};
const SELF_HEALING: SelfHealingConfig = {
  autoReclaimRetentionMs: 2000,
  autoPromoteLearners: true,
  autoRejoin: true,
  autoJoinUrls: [],
  absentMemberTimeMs: 2000,
  autoRepairIntervalMs: 4000,
  slowDiskThresholdMs: 100,
};
const HEALED_MS = 120_000;
const NO_SKEW = { rate: 1, wallOffsetMs: 0 };

type SelfHealingOptions = Pick<SimulationOptions, 'seed' | 'print'>;

export function simulateSelfHealing(options: SelfHealingOptions): Promise<SimulationReport> {
  return new SelfHealingSimulation(options).run();
}

class SelfHealingSimulation {
  readonly #random: SeededRandom;
  readonly #cluster: SimCluster;
  readonly #faults: Faults;
  readonly #backup = new Map<string, Uint8Array>();
  readonly #answered: string[] = [];
  readonly #figures = new Figures();
  #storeFailsPermille = 50;

  constructor({ seed, print }: SelfHealingOptions) {
    const random = new SeededRandom(seed);
    const snapshots = {
      snapshotCount: 20 + random.below(200),
      snapshotCatchupEntries: 15,
      logBytesMax: 1 << 20,
      maxWals: 2,
      maxSnapshots: 2,
    };
    const members = {
      electionTicks: 10,
      preVote: true,
      strictReconfigCheck: true,
      snapshots,
      quotaBackendBytes: 400_000,
    };
    const selfHealing = {
      config: SELF_HEALING,
      backup: BACKUP,
      openStore: (time: ProcessTime) => memoryStore(this.#backup, () => this.#storeStep(time)),
    };
    const events = {
      applied: () => undefined,
      snapshotSaved: () => undefined,
      ended: (machine: SimMachine) => this.#faults.bootLater(machine),
    };
    this.#random = random;
    this.#cluster = new SimCluster(
      random.fork(),
      { founders: random.pick([3, 3, 5]), members, selfHealing },
      { print, events },
    );
    this.#faults = new Faults(this.#cluster, random.fork(), () => this.#cluster.hosts);
  }

  async run(): Promise<SimulationReport> {
    const cluster = this.#cluster;
    cluster.found(() => NO_SKEW);
    await recovered(cluster);
    await cluster.settled(this.#put('victim', 'as written'));
    const writing = cluster.control.every(100, () => {
      const key = `k${cluster.steps}`;
      this.#put(key, 'v').then(
        () => this.#answered.push(key),
        () => undefined,
      );
    });
    await cluster.pass(1000);
    await this.#flipUnderFaults();
    const mishaps = [
      () => this.#wipe(),
      () => this.#slowDown(),
      () => this.#fill(),
      () => this.#addLearner(),
    ];
    while (mishaps.length > 0) {
      await mishaps.splice(this.#random.below(mishaps.length), 1)[0]?.();
      await recovered(cluster);
    }
    writing.cancel();
    this.#storeFailsPermille = 0;
    await cluster.pass(8000);
    await checkSame(cluster);
    await this.#checkContent();
    this.#figures.add('answered writes', this.#answered.length);
    return { digest: cluster.trace.digest, figures: this.#figures };
  }

  get #members() {
    return this.#cluster.machines.flatMap(({ member }) => member ?? []);
  }

  get #leader() {
    return defined(this.#cluster.leaders[0], 'there is a leader');
  }

  #until(what: string, isOver: () => boolean): Promise<void> {
    return this.#cluster.run(isOver, HEALED_MS, what);
  }

  async #put(key: string, value: string): Promise<void> {
    const { member, isPublished } = this.#random.pick(this.#cluster.machines);
    if (member === undefined || !isPublished || member.conditions.state !== undefined)
      throw new BackupError('BACKUP_REJECTED', 'it does not serve');
    await propose(
      member,
      'put',
      PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) }),
    );
  }

  async #storeStep(time: ProcessTime): Promise<void> {
    await new Promise<void>((resolve) => time.after(this.#random.below(60), resolve));
    if (this.#random.chance(this.#storeFailsPermille))
      throw new BackupError('BACKUP_STORE', 'the store is away');
  }

  async #flipUnderFaults(): Promise<void> {
    const cluster = this.#cluster;
    const machine = this.#random.pick(cluster.machines);
    machine.crash('kill');
    await alterBackend(await machine.disks.openBackend('/data/member/kv'), {
      from: 'as written',
      to: 'as rotten!',
    });
    machine.boot();
    await this.#until(
      'the member stops serving',
      () => machine.selfHealing?.repair?.isRepairing === true,
    );
    this.#faults.start();
    await cluster.pass(6000);
    this.#faults.end();
    await recovered(cluster);
    // Looked up each time: a stop that the faults began can still end this life of the member.
    await this.#until('the state is replaced', () => {
      const repair = machine.selfHealing?.repair;
      return repair?.isRepairing === false && repair.comparisons.same > 0;
    });
    this.#figures.add('repairs within one life', machine.selfHealing?.repair?.repairs ?? 0);
  }

  async #wipe(): Promise<void> {
    const machine = this.#random.pick(this.#cluster.machines);
    const id = machine.member?.raft.id ?? 0n;
    machine.crash('power');
    machine.disks = new SimDisks();
    await this.#until('the member is back', () => machine.isPublished);
    assert.equal(machine.member?.cluster.isRemoved(id), true);
  }

  async #slowDown(): Promise<void> {
    const slow = this.#leader;
    if (this.#random.chance(300)) slow.hangDisk(true);
    else slow.slowDisk(400);
    await this.#until('another leader', () =>
      this.#cluster.leaders.some((machine) => machine !== slow),
    );
    await this.#cluster.pass(3000);
    assert.notEqual(this.#leader.name, slow.name);
    slow.calmDown();
  }

  async #fill(): Promise<void> {
    const isFull = (): boolean =>
      this.#members.some(({ alarms }) => alarms.isActive(AlarmType.NOSPACE));
    const filling = this.#cluster.control.every(
      20,
      () => void this.#put('large', 'x'.repeat(20_000)).catch(() => undefined),
    );
    await this.#until('NOSPACE', isFull);
    filling.cancel();
    const { length } = this.#answered;
    await this.#until('writes again', () => !isFull() && this.#answered.length > length + 10);
  }

  async #addLearner(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.pass(6000);
    const machine = cluster.addMachine(NO_SKEW);
    const { reconfiguration, conditions } = defined(this.#leader.member, 'it runs');
    machine.isRetired = true;
    await cluster.settled(
      reconfigure((done) =>
        reconfiguration.add(reconfiguration.newMember([machine.peerUrl], true), done),
      ),
    );
    await this.#until('it is missed', () => conditions.members?.includes(machine.peerUrl) === true);
    machine.isRetired = false;
    await this.#until(
      'it votes',
      () => machine.isPublished && machine.member?.cluster.isLearner === false,
    );
  }

  async #checkContent(): Promise<void> {
    const { store } = defined(this.#leader.member, 'it runs');
    const content = await this.#cluster.settled(contentOf(store));
    assert.equal(content.get('victim'), 'as written');
    assert.deepEqual(
      this.#answered.filter((key) => !content.has(key)),
      [],
    );
    assert.deepEqual((await restored(this.#backup)).keys, content);
    const all = catalogOf([...this.#backup.keys()]).filter(({ snapshots }) => snapshots.length > 0);
    this.#figures.add('series', all.at(-1)?.number ?? 0);
    for (let restores = 0; restores < 5; restores++) {
      const series = this.#random.pick(all);
      const first = series.snapshots[0]?.revision ?? 0;
      const revision = first + this.#random.below((endOf(series)?.revision ?? 0) - first + 1);
      const changes = this.#cluster.monitor.revisions
        .filter((one) => one.revision <= revision)
        .flatMap((one) => one.changes);
      const keys = new Map(changes.map(({ key, row }) => [key, row?.value]));
      assert.deepEqual(await restored(this.#backup, { revision }), { revision, keys });
    }
  }
}
