/**
 * Starts an election without waiting for the election timeout, when the leader's process is gone
 * or the leader is removed (decision 0025).
 * Voters take turns by ID, which avoids split votes. They repeat their pre-votes,
 * since the others may notice later, and only a voter with the longest log may be able to win.
 * A later term does not end the attempt, since its votes can split; a leader in that term does.
 */
import type { MemberId } from '../../../base/ids.ts';
import type { Timer } from '../../../base/ports/scheduler.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { MemberNodeOptions, MemberNodePorts } from './ports.ts';

/** In heartbeat intervals: the delay before the first voter campaigns, and between voters. */
const FIRST_DELAY = 0.1;
const STAGGER = 0.5;
/** After this many election timeouts, every voter's own election timer has fired. */
const DURATION_TIMEOUTS = 2;

type QuickElectionPorts = Pick<MemberNodePorts, 'raft' | 'scheduler' | 'clock'> & {
  readonly wake: () => void;
};

export class QuickElection {
  /** The monotonic time at which the latest attempt ends. */
  untilMs: number = -Infinity;
  readonly #options: MemberNodeOptions;
  readonly #ports: QuickElectionPorts;
  /** The peers that were reported gone since the latest attempt began. */
  readonly #gone = new Set<MemberId>();
  #timer: Timer | undefined;

  constructor(options: MemberNodeOptions, ports: QuickElectionPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** Starts an attempt only if `gone` is this voter's leader, and PreVote is on or it is removed. */
  peerGone(gone: MemberId, isRemoved = false): void {
    const { raft, scheduler, clock, wake } = this.#ports;
    this.#gone.add(gone);
    if (gone !== raft.leader || !raft.forgetLeader(isRemoved)) return;
    this.#gone.clear();
    const { heartbeatIntervalMs, electionTimeoutMs } = this.#options;
    const { term } = raft;
    const voters = raft.confState.voters.filter((id) => id !== gone);
    const rank = voters.filter((id) => id < raft.id).length;
    let previousTerm = term;
    const campaign = (): void => {
      const isRaised = raft.term > term;
      const hasLeader = raft.leader !== NO_MEMBER;
      if ((isRaised && hasLeader) || clock.monotonicMs() >= this.untilMs) return;
      // A new term's candidate gets a whole round and, unless it is gone, no competition from its voters.
      const { vote } = raft;
      const hasVoted = isRaised && vote !== NO_MEMBER && vote !== raft.id && !this.#gone.has(vote);
      const isElecting = raft.term !== previousTerm || !raft.isVoteDurable || hasVoted;
      previousTerm = raft.term;
      // After a withdrawal, a grant of its earlier pre-vote may be in flight, and would count again.
      if (!hasLeader && !isElecting && !raft.hasWithdrawn && raft.campaign()) wake();
      this.#timer = scheduler.after(voters.length * STAGGER * heartbeatIntervalMs, campaign);
    };
    this.stop();
    this.untilMs = clock.monotonicMs() + DURATION_TIMEOUTS * electionTimeoutMs;
    this.#timer = scheduler.after((FIRST_DELAY + rank * STAGGER) * heartbeatIntervalMs, campaign);
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
