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

  /**
   * Reports that peer `gone` has exited or was removed. Starts an attempt only if that peer is this
   * voter's leader. After an exit, PreVote must also be enabled.
   */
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
      // Do not disturb an election in progress. Skip this round if the term has just changed, or
      // the vote is not synced yet. After voting for another candidate, campaign only if that one
      // is gone.
      const { vote } = raft;
      const hasVoted = isRaised && vote !== NO_MEMBER && vote !== raft.id && !this.#gone.has(vote);
      const isElecting = raft.term !== previousTerm || !raft.isVoteDurable || hasVoted;
      previousTerm = raft.term;
      // Do not campaign after withdrawing in favor of a lower ID: a grant of this member's earlier
      // pre-vote may still be in flight, and would count for the new one.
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
