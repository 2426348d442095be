/**
 * Confirms that a quorum still follows this leader. Lease calls do not go through the raft log, so
 * a leader that was replaced without its knowledge would serve them from a stale state.
 *
 * As with ReadIndex, a call is confirmed only by responses to heartbeats that were sent after it
 * arrived, so no clock is involved. Unlike a read, it does not then wait for apply.
 */
import type { Term } from '../../../base/ids.ts';
import type { Raft } from '../../../raft/index.ts';
import type { MemberEvents } from '../member-events.ts';

/** Called once: with false if this member does not lead, or stops leading before a confirmation. */
type Confirmed = (isLeader: boolean) => void;

export interface LeaderConfirmationPorts {
  readonly raft: Pick<
    Raft,
    'role' | 'term' | 'isSoleVoter' | 'numberHeartbeats' | 'sendHeartbeats' | 'confirmedHeartbeat'
  >;
  readonly events: MemberEvents;
}

export class LeaderConfirmation {
  readonly #ports: LeaderConfirmationPorts;
  /** The unconfirmed round. If its heartbeats are lost, those of the next tick confirm it. */
  #round: { readonly term: Term; readonly number: number; readonly calls: Confirmed[] } | undefined;
  readonly #nextRound: Confirmed[] = [];
  #confirmedAtTick = 0;
  #isStopped = false;

  constructor(ports: LeaderConfirmationPorts) {
    this.#ports = ports;
    ports.events.stepped.on(() => this.#advance());
  }

  get #isLeader(): boolean {
    return this.#ports.raft.role === 'leader' && !this.#isStopped;
  }

  confirm(done: Confirmed): void {
    if (!this.#isLeader || this.#ports.raft.isSoleVoter) return done(this.#isLeader);
    this.#nextRound.push(done);
    this.#ports.events.work.emit();
  }

  /**
   * To be called before each tick of raft. Returns whether a quorum has confirmed this leader since
   * the previous call.
   */
  tick(): boolean {
    const { raft } = this.#ports;
    const previous = this.#confirmedAtTick;
    this.#confirmedAtTick = raft.confirmedHeartbeat;
    if (this.#isLeader) raft.numberHeartbeats();
    return this.#confirmedAtTick > previous;
  }

  stop(): void {
    this.#isStopped = true;
    this.#advance();
  }

  #advance(): void {
    const { raft } = this.#ports;
    const round = this.#round;
    if (round !== undefined) {
      const stillLeads = this.#isLeader && raft.term === round.term;
      if (stillLeads && raft.confirmedHeartbeat < round.number) return;
      this.#round = undefined;
      for (const done of round.calls) done(stillLeads);
    }
    if (this.#nextRound.length === 0) return;
    const calls = this.#nextRound.splice(0);
    if (!this.#isLeader) return calls.forEach((done) => done(false));
    this.#round = { term: raft.term, number: raft.numberHeartbeats(), calls };
    raft.sendHeartbeats();
  }
}
