/** What the acts of a run share: the cluster, the snapshots and volumes in stock, and the load. */
import type { Config } from '../../../src/member/config/config.ts';
import { transferLeadership } from '../../../src/member/runtime/tasks/async-calls.ts';
import type { Figures } from '../cluster/figures.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { Run } from '../run/run.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { SimDisks } from '../sim-disks.ts';
import { DisasterMonitor } from './disaster-monitor.ts';
import { RejectionLoops } from './rejection-loops.ts';
import type { History, Replica } from './replica.ts';
import { saveSnapshot } from './snapshot-files.ts';
import { Workload } from './workload.ts';

/** Time for an election, a catch-up and a first comparison. */
const START_MS = 5000;
const ABSENCE_MS = 2500;
const WRITES_PER_BURST = 8;

export interface DisasterAct {
  readonly name: string;
  run(context: DisasterContext): Promise<void>;
}

export interface Volume {
  readonly disks: SimDisks;
  readonly history: History;
}

export class DisasterContext {
  readonly random: SeededRandom;
  readonly cluster: SimCluster;
  readonly monitor: DisasterMonitor;
  readonly workload: Workload;
  readonly figures: Figures;
  readonly run: Run;
  /** Whether the members have `--auto-repair-interval`. */
  readonly repairs: boolean;
  /** Snapshot files, oldest first. */
  readonly snapshots: Uint8Array[] = [];
  /** Copies of volumes, also from before a restore. */
  readonly copies: (Volume & { readonly machine: SimMachine })[] = [];
  /** The machines whose volume was replaced, until they are seen to agree with a quorum. */
  readonly replaced = new Set<SimMachine>();
  /** A follower that misses this many entries is beyond etcd's window for certain. */
  readonly #windowEntries: number;

  constructor(run: Run) {
    const {
      random,
      cluster,
      figures,
      traits,
      options: { snapshots },
    } = run;
    this.run = run;
    this.random = random;
    this.cluster = cluster;
    this.figures = figures;
    this.repairs = traits.healing === 'repair';
    this.#windowEntries = snapshots.snapshotCount + snapshots.snapshotCatchupEntries + 2;
    this.monitor = new DisasterMonitor(snapshots.snapshotCatchupEntries, {
      figures: this.figures,
      nowMs: () => this.cluster.time.nowMs,
      fail: (text, cause) => this.cluster.fail(text, cause),
    });
    const { observer } = this.monitor;
    cluster.observer = {
      ...observer,
      started: (machine, member, opened) => {
        observer.started(machine, member, opened);
        loops.reset(machine);
        member.events.entryApplied.on(() => loops.reset(machine));
      },
      sends: (machine, messages) => {
        observer.sends(machine, messages);
        loops.sends(machine, messages);
      },
    };
    run.listeners.add({
      snapshotSaved: (machine, index) => this.monitor.snapshotSaved(machine, index),
    });
    const loops: RejectionLoops = new RejectionLoops(this.cluster);
    this.workload = new Workload(random.fork());
  }

  get serving(): Replica[] {
    return this.monitor.running.filter(({ isServing }) => isServing);
  }

  /** The machines of the cluster that the operator takes for the current one. */
  get members(): SimMachine[] {
    const { machines, membership } = this.cluster;
    const urls = membership?.flatMap(({ peerURLs }) => peerURLs) ?? [];
    const listed = machines.filter(({ peerUrl }) => urls.includes(peerUrl));
    return listed.length > 0 ? listed : [...machines];
  }

  /** Logs and counts what the operator does. */
  note(text: string): void {
    this.cluster.trace.note(`operator: ${text}`);
    this.figures.add(`act: ${text}`, 1);
  }

  stop(machine: SimMachine): void {
    if (machine.isUp) machine.crash(this.random.pick(['kill', 'power']));
  }

  /** Starts those that are down, in a random order, and waits a while for them to serve. */
  async start(machines: readonly SimMachine[]): Promise<void> {
    for (const machine of this.random.shuffle(machines)) {
      if (machine.isUp) continue;
      machine.boot();
      await this.cluster.pass(this.random.upTo(this.random.pick([10, 10, 1500])));
    }
    await this.wait(() => machines.every(({ isUp, isPublished }) => !isUp || isPublished));
  }

  /** Waits until `isOver` holds, or gives up: after a mistake, it may never hold. */
  async wait(isOver: () => boolean): Promise<void> {
    const endMs = this.cluster.time.nowMs + START_MS;
    await this.cluster.run(() => isOver() || this.cluster.time.nowMs > endMs, Infinity, 'the end');
  }

  /** Stops the machine, and gives it another volume and the flags that go with it. */
  attach(machine: SimMachine, disks: SimDisks, flags: Partial<Config>, history?: History): void {
    this.stop(machine);
    Object.assign(machine, { disks, flags });
    this.monitor.volumeReplaced(machine, history ?? new Map());
    this.replaced.add(machine);
  }

  /** Writes so much that a member that is down ends up within the catch-up window, or beyond it. */
  async work(beyondPermille = 500): Promise<void> {
    const { random, cluster } = this;
    const isBeyond = random.chance(beyondPermille);
    let left = isBeyond ? this.#windowEntries + random.below(30) : random.below(8);
    this.note(`write ${isBeyond ? 'beyond' : 'within'} the window`);
    // A leader keeps entries in memory for a follower until it knows that the follower is down.
    if (isBeyond && this.members.some(({ isUp }) => !isUp) && random.chance(750))
      await cluster.pass(ABSENCE_MS);
    while (left > 0) {
      const serving = this.serving.filter(({ leadership }) => leadership !== undefined);
      if (serving.length === 0) return;
      const { member } = random.pick(serving);
      const count = Math.min(left, 1 + random.below(WRITES_PER_BURST));
      let pending = count;
      for (let at = 0; at < count; at++) void this.workload.write(member).then(() => pending--);
      await this.wait(() => pending === 0);
      if (pending > 0) return;
      left -= count;
    }
    await cluster.pass(random.upTo(200));
  }

  /** Saves a snapshot of a member that serves, if there is one. */
  async saveSnapshot(): Promise<void> {
    const { serving, random, cluster } = this;
    if (serving.length > 0)
      this.snapshots.push(await cluster.settled(saveSnapshot(random.pick(serving).member)));
  }

  /** Copies the volume of each running member, as a disk snapshot does. */
  copyVolumes(): void {
    for (const { machine } of this.monitor.running) {
      const history = this.monitor.historyOf(machine);
      this.copies.push({ machine, disks: machine.disks.afterProcessDeath(), history });
    }
  }

  /** Asks the leader to transfer leadership to `machine`, which may fail. */
  async moveLeader(machine: SimMachine): Promise<void> {
    const [leader, to] = [this.cluster.leaders[0]?.member, machine.member];
    if (leader === undefined || to === undefined || leader === to) return;
    let isDone = false;
    const done = (): boolean => (isDone = true);
    transferLeadership(leader, to.raft.id).then(done, done);
    await this.wait(() => isDone);
  }

  /** In half of the calls, changes the leader or restarts members, as happens in any cluster. */
  async disturb(): Promise<void> {
    const { random, cluster } = this;
    const running = this.monitor.running.map(({ machine }) => machine);
    if (running.length === 0 || random.chance(500)) return;
    if (random.chance(400)) {
      this.note('move the leader');
      return this.moveLeader(random.pick(running));
    }
    const chosen = random.pick([running, [random.pick(running)], cluster.leaders.slice(0, 1)]);
    this.note('restart members');
    if (chosen.some(({ flags }) => flags.forceNewCluster === true))
      this.note('restart with --force-new-cluster left set');
    for (const machine of chosen) this.stop(machine);
    if (random.chance(400)) await this.work();
    await this.start(chosen);
  }
}
