/** Injects the faults of one run's {@link FaultMix}. */
import type { LogIndex } from '../../../src/base/ids.ts';
import { EntryType, type Message, MessageType } from '../../../src/pb/index.ts';
import type { CutKind, Host, LinkQuality } from '../network/sim-network.ts';
import { GOOD_LINK } from '../network/sim-network.ts';
import type { SeededRandom } from '../seeded-random.ts';
import { drawFaultMix, type FaultKind, type FaultMix } from './fault-mix.ts';
import type { Figures } from './figures.ts';
import type { SimCluster } from './sim-cluster.ts';
import type { SimMachine } from './sim-machine.ts';

/** Calls to a disk until one of them loses the power, at most. */
const SOON_CALLS = 6;
const LATE_CALLS = 60;
const SNAPSHOT_CALLS = 8;
/** How long a machine may be down. */
const DOWN_MS = 4000;
/** Leaders in a row that one fault strikes, at most. */
const UNSEATED_MAX = 6;
/** How long such a leader leads, at most. */
const UNSEAT_MS = 300;
const UNSEAT_AT_ONCE_MS = 20;
const UNSEAT_LOOK_MS = 2;
/** How often a suspended write stays so for long, and how long at most. */
const LONG_WRITE_PERMILLE = 150;
const LONG_WRITE_MS = 4000;
const SLOW_LINKS_MAX = 2;

/** The messages around which leadership and membership change. */
const MOMENTS: readonly ((message: Message) => boolean)[] = [
  ({ type }) => type === MessageType.MsgVote,
  ({ type }) => type === MessageType.MsgVoteResp,
  ({ type }) => type === MessageType.MsgTimeoutNow,
  ({ type }) => type === MessageType.MsgSnap,
  ({ entries }) => entries.some(({ type }) => type !== EntryType.EntryNormal),
];

export class Faults {
  readonly #figures: Figures;
  readonly #cluster: SimCluster;
  readonly #random: SeededRandom;
  readonly #mix: FaultMix;
  readonly #clients: readonly Host[];
  /** The newest first. */
  readonly #slowLinks: (readonly [Host, Host])[] = [];
  #isOver = false;
  #strikesSnapshots = false;
  #longWriteEndMs = 0;

  constructor(
    cluster: SimCluster,
    random: SeededRandom,
    clients: readonly Host[],
    figures: Figures,
  ) {
    this.#figures = figures;
    this.#cluster = cluster;
    this.#random = random;
    this.#clients = clients;
    this.#mix = drawFaultMix(random);
  }

  start(): void {
    this.#next();
  }

  end(): void {
    this.#isOver = true;
    this.#cluster.endFaults();
  }

  /**
   * A crash now can leave a WAL and a backend that do not match. Snapshots from the leader are too
   * rare to fall within a fault's duration, so they are struck throughout a run that has the fault.
   */
  snapshotSaved(machine: SimMachine, index: LogIndex): void {
    const isReceived = index > (machine.member?.raft.appliedIndex ?? index);
    const isExposed = isReceived
      ? this.#mix.kinds.includes('power-at-snapshot')
      : this.#strikesSnapshots;
    if (!isExposed || this.#isOver || !this.#random.chance(isReceived ? 667 : 333)) return;
    machine.losePowerAfter(this.#random.below(SNAPSHOT_CALLS));
  }

  /**
   * A slice takes no simulated time, so nothing would happen before the next one. Some writes
   * therefore stay suspended for long, and the member may crash, stop or fall behind meanwhile.
   */
  writeSuspended(machine: SimMachine): void {
    const { nowMs } = this.#cluster.time;
    // One at a time, so that the other members make progress meanwhile.
    if (this.#isOver || machine.isStopping || nowMs < this.#longWriteEndMs) return;
    if (!this.#random.chance(LONG_WRITE_PERMILLE)) return;
    const fault = this.#random.pick(['none', 'kill', 'power', 'stop', 'cut', 'cut'] as const);
    const ms = fault === 'cut' ? LONG_WRITE_MS : this.#random.upTo(LONG_WRITE_MS);
    this.#longWriteEndMs = nowMs + ms;
    machine.host.time.delayNextDefer(ms);
    this.#cluster.trace.note(`fault: ${machine.name} suspends a write for long, then: ${fault}`);
    if (fault === 'cut') {
      // The member misses so many entries that it may need a snapshot before the write resumes.
      const { network, control } = this.#cluster;
      const others = this.#others([machine.host]);
      const links = [...pairsOf(others, [machine.host]), ...pairsOf([machine.host], others)];
      for (const [from, to] of links) network.cut(from, to, 'refused');
      control.after(0.8 * ms, () => {
        for (const [from, to] of links) network.heal(from, to);
      });
    } else if (fault !== 'none') {
      this.#cluster.control.after(this.#random.upTo(ms), () => {
        if (this.#isOver || !machine.isUp || machine.isStopping) return;
        if (fault === 'stop') machine.stop(() => this.bootLater(machine));
        else this.#end(machine, fault);
      });
    }
  }

  /** Has a life begin after a while, if the machine is wanted by then. */
  bootLater(machine: SimMachine): void {
    if (machine.isRetired) return;
    this.#cluster.control.after(this.#random.upTo(DOWN_MS), () => {
      if (machine.isUp || this.#isOver) return;
      if (this.#cluster.isWanted(machine)) machine.boot();
      else this.bootLater(machine);
    });
  }

  #next(): void {
    // Repeated for the members that have started since the last fault.
    this.#cluster.setSlowReads(this.#mix.slowReadPermille);
    if (this.#mix.kinds.length === 0) return;
    this.#cluster.control.after(this.#random.upTo(2 * this.#mix.everyMs), () => {
      if (this.#isOver) return;
      const kind = this.#random.pick(this.#mix.kinds);
      this.#figures.add(`fault ${kind}`, 1);
      this.#cluster.trace.note(`fault: ${kind}`);
      this.#strike[kind]();
      this.#next();
    });
  }

  readonly #strike: Readonly<Record<FaultKind, () => void>> = {
    kill: () => this.#crash('kill'),
    // Most of the time hardly anything is being written: half of the losses wait until something is.
    power: () => {
      if (this.#random.below(2) === 0) this.#crash('power');
      else this.#upMachine()?.losePowerInWrite();
    },
    'power-at-call': () => {
      const calls = this.#random.below(2) === 0 ? SOON_CALLS : LATE_CALLS;
      this.#upMachine()?.losePowerAfter(this.#random.below(calls));
    },
    'disk-error': () => {
      const code = this.#random.pick(['FILE_IO', 'FILE_NO_SPACE'] as const);
      this.#upMachine()?.failDiskCall(1 + this.#random.below(40), code);
    },
    'slow-disk': () => {
      const machines = this.#random.below(3) === 0 ? this.#cluster.inUse : this.#upMachines();
      for (const machine of machines) slowDown(machine, 10 + this.#random.below(200));
      this.#later(() => {
        for (const machine of machines) slowDown(machine, 0);
      });
    },
    'hanging-disk': () => {
      const machine = this.#upMachine();
      machine?.hangDisk(true);
      this.#later(() => machine?.hangDisk(false));
    },
    'hanging-backend': () => {
      const machine = this.#upMachine();
      machine?.hangBackend(true);
      slowReads(machine, Infinity);
      this.#later(() => {
        machine?.hangBackend(false);
        slowReads(machine, 0);
      });
    },
    'full-quota': () => {
      const machine = this.#upMachine();
      if (machine?.member === undefined) return;
      const { process } = machine;
      process.isQuotaFull = true;
      this.#later(() => (process.isQuotaFull = false));
    },
    stop: () => {
      const machine = this.#upMachine();
      machine?.stop(() => this.bootLater(machine));
    },
    pause: () => {
      const machine = this.#upMachine();
      if (machine !== undefined) this.#pause(machine);
    },
    'pause-all': () => {
      const paused = this.#cluster.inUse.filter(({ isUp }) => isUp).map(({ host }) => host.time);
      for (const time of paused) time.pause();
      this.#later(() => paused.forEach((time) => time.resume()));
    },
    isolate: () => this.#isolate(this.#upMachine() ?? this.#machine()),
    split: () => {
      const some = this.#cluster.hosts.filter(() => this.#random.below(2) === 0);
      this.#part(some, this.#others(some), { kind: this.#cutKind(), isOneWay: false });
    },
    'one-way': () => {
      const one = this.#machine().host;
      const [from, to] =
        this.#random.below(2) === 0 ? [[one], this.#others([one])] : [this.#others([one]), [one]];
      this.#part(from, to, { kind: this.#cutKind(), isOneWay: true });
    },
    'bad-links': () => this.#badLinks(),
    'slow-link': () => this.#slowLink(),
    'clients-cut': () => {
      const one = this.#machine().host;
      this.#part(this.#clients, [one], { kind: this.#cutKind(), isOneWay: false });
    },
    'wall-clock': () => {
      this.#machine().host.time.skew.wallOffsetMs += this.#random.below(7_200_000) - 3_600_000;
    },
    'slow-snapshots': () => {
      const { network } = this.#cluster;
      network.snapshotPartMs = this.#random.below(400);
      network.snapshotAbortPermille = this.#random.below(300);
    },
    'power-at-snapshot': () => {
      this.#strikesSnapshots = true;
      this.#later(() => {
        this.#strikesSnapshots = false;
      });
    },
    unseat: () => this.#unseat(1 + this.#random.below(UNSEATED_MAX)),
    aimed: () => this.#aim(this.#random.pick(MOMENTS)),
    blackout: () => this.#blackout(),
  };

  /** Strikes the sender or the receiver of the next such message, within its round trip. */
  #aim(matches: (message: Message) => boolean): void {
    const cluster = this.#cluster;
    cluster.onSend = (sender, messages) => {
      const to = messages.find(matches)?.to;
      if (to === undefined) return;
      cluster.onSend = undefined;
      const receiver = cluster.machines.find(({ member }) => member?.raft.id === to) ?? sender;
      const victim = this.#random.pick([sender, receiver]);
      cluster.control.after(this.#random.upTo(3), () => this.#unseatOne(victim));
    };
  }

  /** For a while nobody leads for long: each new leader is struck soon after its election. */
  #unseat(times: number): void {
    let struck = this.#cluster.leaders[0]?.member?.raft.term ?? 0;
    let left = times;
    const look = this.#cluster.control.every(UNSEAT_LOOK_MS, () => {
      const leader = this.#cluster.leaders[0];
      const term = leader?.member?.raft.term ?? 0;
      if (this.#isOver || left === 0) look.cancel();
      else if (leader !== undefined && term > struck) {
        struck = term;
        left--;
        // Half of them before they can do much.
        const withinMs = this.#random.below(2) === 0 ? UNSEAT_AT_ONCE_MS : UNSEAT_MS;
        this.#cluster.control.after(this.#random.upTo(withinMs), () => this.#unseatOne(leader));
      }
    });
  }

  #unseatOne(leader: SimMachine): void {
    if (this.#isOver || !leader.isUp) return;
    const how = this.#random.pick(['kill', 'power', 'isolate', 'pause', 'blackout'] as const);
    this.#cluster.trace.note(`unseats ${leader.name}: ${how}`);
    switch (how) {
      case 'kill':
      case 'power':
        this.#end(leader, how);
        break;
      case 'isolate':
        this.#isolate(leader);
        break;
      case 'pause':
        this.#pause(leader);
        break;
      case 'blackout':
        this.#blackout();
    }
  }

  #isolate({ host }: SimMachine): void {
    this.#part([host], this.#others([host]), { kind: this.#cutKind(), isOneWay: false });
  }

  #pause({ host: { time } }: SimMachine): void {
    time.pause();
    this.#later(() => time.resume());
  }

  /** All machines lose their power at once; they come back one by one. */
  #blackout(): void {
    for (const machine of this.#cluster.inUse) if (machine.isUp) this.#end(machine, 'power');
  }

  #crash(how: 'kill' | 'power'): void {
    const machine = this.#upMachine();
    if (machine !== undefined) this.#end(machine, how);
  }

  #end(machine: SimMachine, how: 'kill' | 'power'): void {
    this.#cluster.monitor.ended(machine);
    machine.crash(how);
    this.bootLater(machine);
  }

  #later(act: () => void): void {
    this.#cluster.control.after(this.#random.upTo(this.#mix.lastsMs), () => {
      if (!this.#isOver) act();
    });
  }

  #part(
    some: readonly Host[],
    others: readonly Host[],
    how: { readonly kind: CutKind; readonly isOneWay: boolean },
  ): void {
    const { network } = this.#cluster;
    const all = [...pairsOf(some, others), ...(how.isOneWay ? [] : pairsOf(others, some))];
    for (const [from, to] of all) {
      network.cut(from, to, how.kind);
      if (how.kind === 'refused') network.raiseFirewall(from, to);
    }
    this.#later(() => {
      for (const [from, to] of all) network.heal(from, to);
    });
  }

  /** One direction of one link stays slow until {@link SLOW_LINKS_MAX} others have become slow. */
  #slowLink(): void {
    const { network, trace } = this.#cluster;
    const one = [(this.#upMachine() ?? this.#machine()).host];
    const links = [...pairsOf(one, this.#others(one)), ...pairsOf(this.#others(one), one)];
    if (links.length === 0) return;
    const [from, to] = this.#random.pick(links);
    const delayMs = this.#random.upTo(this.#mix.linkDelayMs);
    trace.note(`${from.name}>${to.name} takes ${Math.round(delayMs)} ms`);
    for (const oldest of this.#slowLinks.splice(SLOW_LINKS_MAX - 1)) {
      network.setExtraDelay(...oldest, 0);
    }
    this.#slowLinks.unshift([from, to]);
    network.setExtraDelay(from, to, delayMs);
  }

  #badLinks(): void {
    const { network, hosts } = this.#cluster;
    const quality: LinkQuality = {
      delayMs: this.#random.upTo(30),
      jitterMs: this.#random.upTo(60),
      lossPermille: this.#random.below(200),
      duplicatePermille: this.#random.below(100),
      reorderPermille: this.#random.below(200),
    };
    const bad = pairsOf(hosts, hosts).filter(() => this.#random.below(2) === 0);
    for (const [from, to] of bad) network.setQuality(from, to, quality);
    this.#later(() => {
      for (const [from, to] of bad) network.setQuality(from, to, GOOD_LINK);
    });
  }

  #cutKind(): CutKind {
    return this.#random.below(3) === 0 ? 'refused' : 'silent';
  }

  #machine(): SimMachine {
    return this.#random.pick(this.#cluster.inUse);
  }

  #upMachines(): readonly SimMachine[] {
    const machine = this.#upMachine();
    return machine === undefined ? [] : [machine];
  }

  /** Often the leader: what happens to it matters most. */
  #upMachine(): SimMachine | undefined {
    const { leaders, inUse } = this.#cluster;
    const leader = leaders[0];
    if (leader !== undefined && this.#random.chance(this.#mix.leaderPermille)) return leader;
    const up = inUse.filter(({ isUp }) => isUp);
    return up.length === 0 ? undefined : this.#random.pick(up);
  }

  #others(some: readonly Host[]): readonly Host[] {
    return this.#cluster.hosts.filter((host) => !some.includes(host));
  }
}

/** The links from each of `senders` to each other host of `receivers`. */
function pairsOf(senders: readonly Host[], receivers: readonly Host[]): (readonly [Host, Host])[] {
  return senders.flatMap((from) =>
    receivers.filter((to) => to !== from).map((to) => [from, to] as const),
  );
}

function slowDown(machine: SimMachine, ms: number): void {
  machine.slowDisk(ms);
  slowReads(machine, ms);
}

function slowReads(machine: SimMachine | undefined, ms: number): void {
  if (machine?.member !== undefined) machine.process.readMs = ms;
}
