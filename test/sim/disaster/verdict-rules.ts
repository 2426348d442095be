/** A verdict lasts, and no copy brings one about. Keeps its own record of both for each volume. */
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { Replica } from './replica.ts';

/** Time to write a verdict, also after one failure. */
const DURABLE_MS = 2500;

export class VerdictRules {
  readonly #copies = new Set<SimMachine>();
  readonly #outvoted = new Set<SimMachine>();
  readonly #stoppedMs = new Map<Replica, number>();
  readonly #fail: (text: string) => void;
  readonly #running: () => readonly Replica[];
  readonly #nowMs: () => number;

  constructor(
    fail: (text: string) => void,
    running: () => readonly Replica[],
    nowMs: () => number,
  ) {
    this.#fail = fail;
    this.#running = running;
    this.#nowMs = nowMs;
  }

  started(replica: Replica): void {
    const { machine, member } = replica;
    if (machine.flags.forceNewCluster === true) this.#outvoted.delete(machine);
    member.events.stateReplaced.on(() => {
      // The replaced state may have brought about a verdict since the last check.
      for (const other of this.#running()) this.#checkNewVerdict(other);
      this.#outvoted.delete(machine);
      this.#copies.add(machine);
    });
  }

  volumeReplaced(machine: SimMachine): void {
    this.#copies.delete(machine);
    this.#outvoted.delete(machine);
  }

  check(): void {
    const [running, nowMs] = [this.#running(), this.#nowMs()];
    for (const replica of running) {
      const { machine, name } = replica;
      const alike = running.filter((other) => other.looksLike(replica) === true);
      if (replica.hasQuorumIn(this.#counted(alike)) || replica.hasAllVotersIn(alike))
        this.#copies.delete(machine);
      if (!replica.isStopped) {
        this.#stoppedMs.delete(replica);
        const agreeing = running.filter((other) => other.agreesWith(replica) === true);
        if (this.#outvoted.delete(machine) && !replica.hasQuorumIn(agreeing))
          this.#fail(`readmitted: ${name} has the state that was outvoted`);
      } else if (this.#stoppedMs.has(replica)) {
        if (nowMs > (this.#stoppedMs.get(replica) ?? 0) + DURABLE_MS) this.#outvoted.add(machine);
      } else this.#checkNewVerdict(replica);
    }
  }

  #checkNewVerdict(replica: Replica): void {
    if (!replica.isStopped || this.#stoppedMs.has(replica)) return;
    this.#stoppedMs.set(replica, this.#nowMs());
    const { outvotedBy } = replica.member.verdict;
    const quorum = this.#running().filter(({ member }) => outvotedBy.includes(member.raft.id));
    const needsCopies = replica.hasQuorumIn(quorum) && !replica.hasQuorumIn(this.#counted(quorum));
    if (needsCopies && !replica.wasStoppedAtStart && !replica.hasAllVotersIn(quorum))
      this.#fail(`copy-outvotes: ${replica.name}`);
  }

  #counted(replicas: readonly Replica[]): Replica[] {
    return replicas.filter(({ machine }) => !this.#copies.has(machine));
  }
}
