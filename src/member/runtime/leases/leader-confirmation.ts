/**
 * Confirms that a quorum still follows this leader. Lease calls do not go through the raft log, so
 * a leader that was replaced without its knowledge would serve them from a stale state.
 *
 * As with ReadIndex, a call is confirmed only by responses to heartbeats that were sent after it
 * arrived, and by the follower that forwarded it. No clock is involved. Unlike a read, it does not
 * then wait for apply.
 */
import type { MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Raft, TermProof } from '../../../raft/index.ts';
import { RoundPacer, type RoundPacerPorts } from '../node/round-pacer.ts';

/** Called once: with false if this member does not lead, or stops leading before a confirmation. */
type Confirmed = (isLeader: boolean) => void;

/** A heartbeat number that no member has echoed. */
const UNSENT = Infinity;

export interface LeaderConfirmationPorts extends RoundPacerPorts {
  readonly raft: Pick<
    Raft,
    | 'role'
    | 'term'
    | 'numberHeartbeats'
    | 'sendHeartbeats'
    | 'confirmedHeartbeat'
    | 'provenFollower'
    | 'isConfirmed'
  >;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

interface Round {
  readonly term: Term;
  readonly number: number;
  readonly startMs: number;
  /**
   * The unconfirmed calls, by the follower that forwarded them with a valid term proof
   * (`Raft.provenFollower`); 0 for all other calls.
   */
  readonly calls: Map<MemberId, Confirmed[]>;
}

export class LeaderConfirmation {
  readonly #ports: LeaderConfirmationPorts;
  readonly #pacer: RoundPacer;
  /** Oldest first. If a round's heartbeats are lost, any later ones confirm it. */
  #rounds: Round[] = [];
  readonly #nextRound: { readonly done: Confirmed; readonly proof: TermProof | undefined }[] = [];
  #confirmedAtTick = 0;
  #isStopped = false;

  constructor(ports: LeaderConfirmationPorts) {
    this.#ports = ports;
    this.#pacer = new RoundPacer(ports);
  }

  get #isLeader(): boolean {
    return this.#ports.raft.role === 'leader' && !this.#isStopped;
  }

  /**
   * Calls `done` once a quorum has confirmed this leader. `proof` comes with a forwarded call, and
   * lets the forwarding follower count towards that quorum.
   */
  confirm(proof: TermProof | undefined, done: Confirmed): void {
    const { raft, wake } = this.#ports;
    if (!this.#isLeader) return done(false);
    if (raft.isConfirmed(UNSENT, raft.provenFollower(proof))) return done(true);
    this.#nextRound.push({ done, proof });
    wake();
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
    this.advance();
  }

  /** Completes the confirmed calls, and starts a round if one is due. To be called in each turn. */
  advance(): void {
    if (this.#rounds.length > 0) {
      for (const round of this.#rounds) this.#release(round);
      this.#rounds = this.#rounds.filter(({ calls }) => calls.size > 0);
    }
    if (this.#nextRound.length === 0) return;
    if (this.#isLeader) this.#startRound();
    else for (const { done } of this.#nextRound.splice(0)) done(false);
  }

  #release({ term, number, calls }: Round): void {
    const { raft } = this.#ports;
    const stillLeads = this.#isLeader && raft.term === term;
    for (const [follower, waiting] of calls) {
      if (stillLeads && !raft.isConfirmed(number, follower)) continue;
      calls.delete(follower);
      for (const done of waiting) done(stillLeads);
    }
  }

  #startRound(): void {
    const { raft, clock } = this.#ports;
    const startMs = clock.monotonicMs();
    if (!this.#pacer.admit(this.#rounds, startMs)) return;
    const calls: Round['calls'] = new Map();
    for (const { done, proof } of this.#nextRound.splice(0)) {
      calls.getOrInsert(raft.provenFollower(proof), []).push(done);
    }
    this.#rounds.push({ term: raft.term, number: raft.numberHeartbeats(), startMs, calls });
    raft.sendHeartbeats();
  }
}
