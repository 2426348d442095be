/**
 * A run of members that look after themselves. Under writes, and with nobody to help, one mishap follows
 * the other. In the end no answered write is lost, all hold the same, and restores equal what happened.
 */
import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { AlarmType, PutRequest } from '../../../src/pb/index.ts';
import { catalogOf, endOf } from '../../../src/server/care/backup/catalog.ts';
import { CareError, proposed, reconfigured } from '../../../src/server/care/chore.ts';
import type { CareConfig } from '../../../src/server/config/care-config.ts';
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

const CARE: CareConfig = {
  backup: {
    place: { folder: '' },
    recipients: [],
    snapshotMs: 8000,
    logMs: 500,
    retentionMs: 30_000,
  },
  reclaimRetentionMs: 2000,
  promotesLearners: true,
  absentMemberMs: 2000,
  repairIntervalMs: 4000,
  slowDiskMs: 100,
  limitsFile: '',
  reloads: false,
};
const HEALED_MS = 120_000;
const NO_SKEW = { rate: 1, wallOffsetMs: 0 };

type CareOptions = Pick<SimulationOptions, 'seed' | 'print'>;

export function simulateCare(options: CareOptions): Promise<SimulationReport> {
  return new CareSimulation(options).run();
}

class CareSimulation {
  readonly #random: SeededRandom;
  readonly #cluster: SimCluster;
  readonly #faults: Faults;
  readonly #backup = new Map<string, Uint8Array>();
  readonly #answered: string[] = [];
  readonly #figures = new Figures();
  #storeFailsPermille = 50;

  constructor({ seed, print }: CareOptions) {
    const random = new SeededRandom(seed);
    const snapshots = {
      entries: 20 + random.below(200),
      catchUpEntries: 15,
      logBytesMax: 1 << 20,
      segmentsMax: 2,
      snapshotsMax: 2,
    };
    const members = {
      electionTicks: 10,
      preVote: true,
      isReconfigurationStrict: true,
      snapshots,
      quotaBytes: 400_000,
    };
    const care = {
      config: CARE,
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
      { founders: random.pick([3, 3, 5]), members, care },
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
    if (member === undefined || !isPublished || member.concerns.state !== undefined)
      throw new CareError('CARE_REFUSED', 'it does not serve');
    await proposed(
      member,
      'put',
      PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) }),
    );
  }

  async #storeStep(time: ProcessTime): Promise<void> {
    await new Promise<void>((resolve) => time.after(this.#random.below(60), resolve));
    if (this.#random.chance(this.#storeFailsPermille))
      throw new CareError('BACKUP_STORE', 'the store is away');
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
    await this.#until('the member stops serving', () => machine.care?.repair?.isRepairing === true);
    this.#faults.start();
    await cluster.pass(6000);
    this.#faults.end();
    await recovered(cluster);
    const { repair } = machine.care ?? {};
    await this.#until(
      'the state is replaced',
      () => repair?.isRepairing === false && repair.comparisons.same > 0,
    );
    this.#figures.add('repairs within one life', repair?.repairs ?? 0);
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
    const { reconfiguration, concerns } = defined(this.#leader.member, 'it runs');
    machine.isRetired = true;
    await cluster.settled(
      reconfigured((done) =>
        reconfiguration.add(reconfiguration.newMember([machine.peerUrl], true), done),
      ),
    );
    await this.#until('it is missed', () => concerns.members?.includes(machine.peerUrl) === true);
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
