/**
 * `--leader-priority`: tracks which voters with a higher priority are fit to lead
 * (decision 0030). Every member reports whether it could lead, and whom it has seen fail as leader.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { MemberId, Term } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { hexId } from '../../cluster/member.ts';
import type { VerdictKeeper } from '../divergence/verdict-keeper.ts';
import type { Health, HealthOptions } from '../health/health.ts';
import type { PeerHealth } from '../health/peer-health.ts';
import type { LeadershipReport } from '../health/peer-report.ts';
import type { Redirection } from '../health/redirection.ts';
import type { MemberEvents } from '../member-events.ts';
import type { MemberNode } from '../node/member-node.ts';
import { LeaderBackoff } from './leader-backoff.ts';

/** A member reports a problem for this many election timeouts, so that no poll misses it. */
const PROBLEM_TIMEOUTS = 2;
/** Election timeouts for which a leader that an operator has chosen stays despite its priority. */
const HOLD_TIMEOUTS = 600;
/** How many terms of operator's transfers are reported: more than can occur between two polls. */
const REQUESTED_TERMS_MAX = 8;

/** `README.md` defines them. Each is a label of the metric `etcd_ts_leader_priority_state`. */
export const PRIORITY_STATES = [
  'following',
  'preferred',
  'held',
  'backoff',
  'waiting',
  'transferring',
] as const;
export type PriorityState = (typeof PRIORITY_STATES)[number];

export type LeaderPriorityOptions = HealthOptions & { readonly leaderPriority: number };

export interface LeaderPriorityPorts {
  readonly leadership: {
    readonly phase: 'starting' | 'serving' | 'stopping' | 'stopped';
    readonly nowMs: number;
    readonly hasSlowDisk: boolean;
    isTransferring(reason: 'priority'): boolean;
    lagMsOf(id: MemberId): number;
  };
  readonly node: MemberNode;
  readonly state: { readonly cluster: Cluster };
  readonly verdict: Pick<
    VerdictKeeper,
    'trust' | 'isDiverged' | 'defersToPeers' | 'outvotedBy' | 'differing'
  >;
  readonly health: Health;
  readonly redirection: Pick<Redirection, 'cause'>;
  readonly events: MemberEvents;
  readonly logger: Logger;
}

const isReachable = (peer: PeerHealth): boolean => peer.responds && peer.contact === 'responds';

export class LeaderPriority {
  /** This member's priority. A reload changes it. */
  priority: number;
  state: PriorityState = 'following';
  /** Whether any member is known to have a priority. Otherwise nothing is sent or remembered. */
  isInUse = false;
  readonly transfers = { completed: 0, failed: 0 };
  readonly #options: HealthOptions;
  readonly #ports: LeaderPriorityPorts;
  readonly #backoff: LeaderBackoff;
  #problemUntilMs = 0;
  /**
   * Until when this member keeps leading because an operator chose it, and its priority at that
   * moment. Lowering the priority ends the hold.
   */
  #hold = { untilMs: 0, priority: 0 };
  #lastLeader = NO_MEMBER;
  /** The term in which this member will lead if an operator's transfer succeeds. */
  #offeredTerm: Term = 0;
  #requestedTerms: readonly Term[] = [];
  /** While `waiting`: the fit voters with a higher priority, and since when each has been fit. */
  #fitSince = new Map<MemberId, number>();

  constructor(options: LeaderPriorityOptions, ports: LeaderPriorityPorts) {
    this.priority = options.leaderPriority;
    this.#options = options;
    this.#ports = ports;
    this.#backoff = new LeaderBackoff(options.electionTimeoutMs);
    ports.events.roleChanged.on(({ leader }) => this.#noteLeader(leader));
  }

  /**
   * Notes that the leader of `term` transfers leadership to this member, at an operator's request.
   */
  noteRequest(term: Term): void {
    this.#offeredTerm = term + 1;
  }

  /** Part of the response to the peer request `health`. */
  get report(): LeadershipReport | undefined {
    if (!this.isInUse) return undefined;
    const peers = [...this.#ports.health.peers];
    return {
      priority: this.priority,
      canLead: !this.#hasProblem() && this.#nowMs >= this.#problemUntilMs,
      reaches: peers.flatMap(([id, peer]) => (isReachable(peer) ? hexId(id) : [])),
      delays: this.#ports.state.cluster.members.flatMap(({ id }) =>
        this.#backoff.isDelayed(id, this.#nowMs) ? hexId(id) : [],
      ),
      requestedTerms: this.#requestedTerms,
    };
  }

  get #nowMs(): number {
    return this.#ports.leadership.nowMs;
  }

  /** Starts the hold: an operator has chosen this leader, so priorities do not replace it yet. */
  hold(): void {
    const holdMs =
      this.#higherVoters().length > 0 ? HOLD_TIMEOUTS * this.#options.electionTimeoutMs : 0;
    this.#hold = { untilMs: this.#nowMs + holdMs, priority: this.priority };
  }

  /** Records that an operator chose this term's leader, so the previous leader gets no backoff. */
  noteRequested(): void {
    this.#requestedTerms = [...this.#requestedTerms, this.#ports.node.term].slice(
      -REQUESTED_TERMS_MAX,
    );
    this.#backoff.excuse(this.#requestedTerms);
  }

  noteFailure(to: MemberId): void {
    this.transfers.failed++;
    this.#backoff.recordFailure(to, this.#nowMs);
  }

  /** For how long a voter with a higher priority has been fit; 0 unless the state is `waiting`. */
  fitMsOf(id: MemberId): number {
    return this.#nowMs - (this.#fitSince.get(id) ?? this.#nowMs);
  }

  /**
   * Ranks voter `id` as the successor of a leader that must step down; the highest rank is best.
   */
  rankOf(id: MemberId): number {
    if (!this.isInUse) return 0;
    const isHealthy =
      this.#reportOf(id) === undefined ? this.#ports.health.isSynced(id) : this.#isFit(id);
    // A stopping leader has only one attempt, and cannot wait for a health report to reveal a
    // paused voter. So the voter must have been up to date within the last heartbeat interval.
    const isRecent = this.#ports.leadership.lagMsOf(id) <= this.#options.heartbeatIntervalMs;
    if (!isHealthy || !isRecent) return -Number.MAX_VALUE;
    // A voter in backoff ranks just below priority 0, or below its own priority if that is lower.
    // In a rolling restart, the previous leader is then still preferred to a member with a negative
    // priority, which should not lead.
    return this.#isDelayed(id) ? Math.min(this.priorityOf(id), 0) - 0.5 : this.priorityOf(id);
  }

  tick(): void {
    const { state, health, leadership } = this.#ports;
    this.isInUse = state.cluster.members.some(({ id }) => this.priorityOf(id) !== 0);
    // Starting does not count as a recent problem: in a rolling restart, the current leader stops
    // as soon as this member is ready, and must be able to choose it.
    if (leadership.phase !== 'starting' && this.#hasProblem())
      this.#problemUntilMs = this.#nowMs + PROBLEM_TIMEOUTS * this.#options.electionTimeoutMs;
    for (const { report } of health.peers.values()) {
      const terms = report.leadership?.requestedTerms;
      if (Array.isArray(terms)) this.#backoff.excuse(terms);
    }
    const higher = this.#higherVoters();
    this.#enter(this.#findState(higher));
    if (this.state !== 'waiting') {
      this.#fitSince.clear();
      return;
    }
    const fit = higher.filter((id) => !this.#isDelayed(id) && this.#isFit(id));
    this.#fitSince = new Map(fit.map((id) => [id, this.#fitSince.get(id) ?? this.#nowMs]));
  }

  #findState(higher: readonly MemberId[]): PriorityState {
    if (!this.#ports.node.isLeader) return 'following';
    if (this.#ports.leadership.isTransferring('priority')) return 'transferring';
    if (higher.length === 0) return 'preferred';
    if (this.#nowMs < this.#hold.untilMs && this.priority >= this.#hold.priority) return 'held';
    return higher.every((id) => this.#isDelayed(id)) ? 'backoff' : 'waiting';
  }

  #enter(state: PriorityState): void {
    if (state === this.state) return;
    this.state = state;
    if (state !== 'held' && state !== 'backoff' && state !== 'waiting') return;
    const holdText = goDurationText(HOLD_TIMEOUTS * this.#options.electionTimeoutMs);
    const reason = {
      held: `a requested leadership transfer is respected for ${holdText}`,
      backoff: 'that voter has recently lost leadership, or failed to take it',
      waiting: 'that voter has not been healthy and up to date for long enough',
    }[state];
    this.#ports.logger.info('leading although a voter has a higher priority', { state, reason });
  }

  /**
   * Records a leader change for the hold and the backoff. Followers do this too, since any of them
   * can be the next leader.
   */
  #noteLeader(leader: MemberId): void {
    const previous = this.#lastLeader;
    if (leader === NO_MEMBER || leader === previous) return;
    this.#lastLeader = leader;
    const { id, term } = this.#ports.node;
    this.#hold.untilMs = 0;
    if (leader === id && term === this.#offeredTerm) {
      this.hold();
      this.noteRequested();
    } else if (this.isInUse && this.priorityOf(previous) >= this.priorityOf(leader))
      this.#backoff.recordFailure(previous, this.#nowMs, term);
  }

  #hasProblem(): boolean {
    const { health, redirection, leadership, verdict } = this.#ports;
    const waitMs = Math.max(health.disk.waitMs, health.self.trouble?.durationMs ?? 0);
    return (
      leadership.phase !== 'serving' ||
      leadership.hasSlowDisk ||
      verdict.trust !== 'trusted' ||
      redirection.cause !== undefined ||
      waitMs >= this.#options.electionTimeoutMs / 2
    );
  }

  #reportOf(id: MemberId): LeadershipReport | undefined {
    return this.#ports.health.peers.get(id)?.report.leadership;
  }

  priorityOf(id: MemberId): number {
    const { node, health } = this.#ports;
    return id === node.id ? this.priority : (health.peers.get(id)?.priority ?? 0);
  }

  #higherVoters(): MemberId[] {
    return this.#ports.state.cluster.members.flatMap(({ id, isLearner }) =>
      !isLearner && this.priorityOf(id) > this.priority ? id : [],
    );
  }

  /**
   * Whether `id` is in backoff according to this member or any peer. A peer's record is enough,
   * since this member may have restarted and lost its own.
   */
  #isDelayed(id: MemberId): boolean {
    const peers = [...this.#ports.health.peers.values()];
    return (
      this.#backoff.isDelayed(id, this.#nowMs) ||
      peers.some(({ report }) => report.leadership?.delays.includes(hexId(id)) === true)
    );
  }

  /** Whether a voter is healthy, up to date, and reaches every member that this leader reaches. */
  #isFit(id: MemberId): boolean {
    const { leadership, health } = this.#ports;
    const report = this.#reportOf(id);
    if (report?.canLead !== true) return false;
    // Some lag is allowed: under constant writes, a distant voter never has the whole log.
    if (leadership.lagMsOf(id) > this.#options.electionTimeoutMs / 2) return false;
    return [...health.peers].every(([other, peer]) =>
      other === id
        ? isReachable(peer)
        : !isReachable(peer) || report.reaches.includes(hexId(other)),
    );
  }
}
