/**
 * Tracks whether a quorum still follows this leader. Lease requests do not go through the raft log,
 * so a leader that was replaced without its knowledge would serve them from a stale state.
 *
 * The heartbeats of each tick are numbered. A quorum's responses prove that no other leader existed
 * when they were sent, and the leader relies on that for half an election timeout. A successor can
 * appear sooner, for example by a leadership transfer, which {@link Leadership.afterPredecessors}
 * allows for.
 */
import type { Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { NO_MEMBER, type Raft } from '../../../raft/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { WaitingRead } from '../node/reads.ts';

/** How much faster one member's clock may run than another's. */
const CLOCK_RATE_RATIO_MAX = 1.1;

export interface LeadershipPorts {
  readonly raft: Pick<
    Raft,
    | 'role'
    | 'term'
    | 'leader'
    | 'transferee'
    | 'isSoleVoter'
    | 'numberHeartbeats'
    | 'confirmedHeartbeat'
  >;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** The heartbeats of one tick, and the reads that arrived before they were sent. */
interface Round {
  readonly number: number;
  readonly sentMs: number;
  readonly reads: readonly WaitingRead[];
}

export class Leadership {
  readonly #ports: LeadershipPorts;
  readonly #validMs: number;
  /** Unconfirmed rounds, oldest first. Without responses, CheckQuorum soon ends the term. */
  readonly #rounds: Round[] = [];
  #nextRound: WaitingRead[] = [];
  #confirmedUntilMs = -Infinity;
  /** The term to which the fields above belong; 0 while it has no known leader. */
  #term: Term = 0;
  /** When this member learned that `#term` has a leader. */
  #termKnownMs = 0;
  #isStopped = false;

  constructor(options: { readonly electionTimeoutMs: number }, ports: LeadershipPorts) {
    this.#validMs = options.electionTimeoutMs / 2;
    this.#ports = ports;
  }

  /**
   * To be called before each tick of raft. Returns whether a quorum has confirmed this member as
   * its leader since the previous call.
   */
  tick(): boolean {
    const { raft, clock } = this.#ports;
    this.#followTerm();
    if (raft.role !== 'leader') return false;
    const reads = this.#nextRound;
    this.#nextRound = [];
    this.#rounds.push({ number: raft.numberHeartbeats(), sentMs: clock.monotonicMs(), reads });
    const { confirmedHeartbeat } = raft;
    const count = this.#rounds.findLastIndex(({ number }) => number <= confirmedHeartbeat) + 1;
    for (const round of this.#rounds.splice(0, count)) {
      this.#confirmedUntilMs = round.sentMs + this.#validMs;
      for (const read of round.reads) read.run();
    }
    return count > 0;
  }

  /**
   * Runs `read` if this member leads: at once if a quorum has confirmed that recently, else after
   * the next confirmation. Otherwise fails it with SERVER_NOT_LEADER. Needs no disk.
   */
  confirm(read: WaitingRead): void {
    const { raft, clock } = this.#ports;
    this.#followTerm();
    if (raft.role !== 'leader' || this.#isStopped) return read.fail(notLeader());
    if (raft.isSoleVoter) return read.run();
    if (clock.monotonicMs() < this.#confirmedUntilMs && raft.transferee === NO_MEMBER) read.run();
    else this.#nextRound.push(read);
  }

  /**
   * Calls `run` once no leader of an earlier term can rely on its last confirmation. That is at
   * once, except just after an election.
   */
  afterPredecessors(run: () => void): void {
    const { raft, clock, scheduler } = this.#ports;
    this.#followTerm();
    const waitMs = this.#termKnownMs + this.#validMs * CLOCK_RATE_RATIO_MAX - clock.monotonicMs();
    if (waitMs <= 0 || raft.isSoleVoter || this.#isStopped) run();
    else scheduler.after(waitMs, run);
  }

  stop(): void {
    this.#isStopped = true;
    this.#failWaiting();
  }

  #followTerm(): void {
    const { raft, clock } = this.#ports;
    const term = raft.leader === NO_MEMBER ? 0 : raft.term;
    if (term !== 0 && term === this.#term) return;
    this.#term = term;
    this.#termKnownMs = clock.monotonicMs();
    this.#confirmedUntilMs = -Infinity;
    this.#failWaiting();
  }

  #failWaiting(): void {
    const inRounds = this.#rounds.splice(0).flatMap(({ reads }) => reads);
    for (const read of [...inRounds, ...this.#nextRound.splice(0)]) read.fail(notLeader());
  }
}

function notLeader(): ServerError {
  return new ServerError('SERVER_NOT_LEADER', 'not leader');
}
