/** Replaces Raft's monitors, whose assumptions an operator's mistakes break, and feeds the rules. */
import type { LogIndex } from '../../../src/base/ids.ts';
import type { OpenedStorage } from '../../../src/member/data-dir/open-storage.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { type Message, MessageType } from '../../../src/pb/index.ts';
import type { Figures } from '../cluster/figures.ts';
import type { ClusterObserver } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { AgreementRules } from './agreement-rules.ts';
import { CatchUpRules } from './catch-up-rules.ts';
import { type History, Replica } from './replica.ts';
import { VerdictRules } from './verdict-rules.ts';

/** The only exits that a run tolerates: raft has proof that a log or a vote was lost. */
const LOST_DATA = /has lost raft log entries|both claim to be the leader/;

export interface DisasterMonitorPorts {
  readonly figures: Figures;
  readonly nowMs: () => number;
  readonly fail: (text: string, cause?: unknown) => void;
}

export class DisasterMonitor {
  readonly agreement: AgreementRules;
  readonly observer: ClusterObserver = {
    started: (machine, member, opened) => this.#started(machine, member, opened),
    sends: (machine, messages) => this.#sends(machine, messages),
    failed: (text, error) => this.#failed(text, error),
  };
  readonly #ports: DisasterMonitorPorts;
  readonly #verdicts: VerdictRules;
  readonly #catchUp: CatchUpRules;
  readonly #replicas: Replica[] = [];
  /** What holds the history of each machine's volume. */
  readonly #volumes = new Map<SimMachine, { readonly history: History }>();

  constructor(catchUpEntries: number, ports: DisasterMonitorPorts) {
    this.#ports = ports;
    this.#verdicts = new VerdictRules(ports.fail, () => this.running, ports.nowMs);
    this.#catchUp = new CatchUpRules(catchUpEntries, ports.figures, ports.fail);
    this.agreement = new AgreementRules({ ...ports, replicas: this.#replicas });
  }

  get running(): Replica[] {
    return this.#replicas.filter(({ isRunning }) => isRunning);
  }

  /** To be called several times a second. */
  check(): void {
    this.agreement.check();
    this.#verdicts.check();
  }

  replicaOn(machine: SimMachine): Replica | undefined {
    return this.running.find((replica) => replica.machine === machine);
  }

  /** A copy of the history of the machine's volume. */
  historyOf(machine: SimMachine): History {
    return new Map(this.#volumes.get(machine)?.history);
  }

  volumeReplaced(machine: SimMachine, history: History): void {
    this.#volumes.set(machine, { history });
    this.#verdicts.volumeReplaced(machine);
  }

  snapshotSaved(machine: SimMachine, index: LogIndex): void {
    const replica = this.replicaOn(machine);
    if (replica !== undefined) this.#catchUp.snapshotSaved(replica, index);
  }

  #started(machine: SimMachine, member: Member, opened: OpenedStorage): void {
    const replica: Replica = new Replica(
      machine,
      member,
      this.historyOf(machine),
      (index, applied) => this.#catchUp.applied(replica, index, applied),
    );
    const covering = this.running.filter(
      (peer) => peer.isServing && peer.member.store.currentRevision >= member.store.currentRevision,
    );
    replica.wasCoveredAtStart = replica.hasQuorumIn(covering);
    this.#verdicts.started(replica);
    this.#replicas.push(replica);
    this.#volumes.set(machine, replica);
    this.#catchUp.started(replica, opened);
    void member.published.then(() => {
      replica.servingSinceMs = this.#ports.nowMs();
      this.agreement.published(replica);
    });
  }

  #sends(machine: SimMachine, messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type !== MessageType.MsgApp || message.entries.length === 0) continue;
      const leader = this.replicaOn(machine);
      const follower = this.running.find(({ member }) => member.raft.id === message.to);
      if (leader !== undefined && follower !== undefined)
        this.#catchUp.sendsEntries(leader, follower, message);
    }
  }

  #failed(text: string, error: unknown): void {
    if (LOST_DATA.test(String(error))) this.#ports.figures.add('outcome: exited', 1);
    else this.#ports.fail(text, error);
  }
}
