/**
 * `--leader-priority`: a leader transfers leadership to a healthy voter with a higher priority
 * (decision 0030). Every member reports whether it could lead, and whom it has seen fail as leader.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import { type ClusterMember, hexId, nameOf } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import type { MemberEvents } from '../member-events.ts';
import type { MemberPeers } from '../peers/member-peers.ts';
import { chooseSuccessor } from '../peers/successor.ts';
import type { Health, HealthOptions } from './health.ts';
import { LeaderBackoff } from './leader-backoff.ts';
import type { PeerHealth } from './peer-health.ts';
import type { LeadershipReport } from './peer-report.ts';
import type { Redirection } from './redirection.ts';

/** Election timeouts for which a voter must be fit without a break. */
const FIT_TIMEOUTS = 10;
/** A member reports a problem for this many, so that none falls between two reports. */
const PROBLEM_TIMEOUTS = 2;
/** A leader that an operator has chosen stays for this many. */
const HOLD_TIMEOUTS = 600;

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

export interface LeaderPriorityPorts {
  readonly member: Pick<MemberPeers, 'raft' | 'cluster' | 'moveLeader'>;
  readonly peers: Pick<PeerActivity, 'activeSince'>;
  readonly health: Health;
  readonly redirection: Pick<Redirection, 'cause'>;
  readonly events: MemberEvents;
  readonly logger: Logger;
}

const isReachable = (peer: PeerHealth): boolean => peer.responds && peer.contact === 'responds';

export class LeaderPriority {
  /** This member's priority. A reload changes it. */
  priority: number;
  /** Set by `--slow-disk-threshold`. */
  hasSlowDisk = false;
  state: PriorityState = 'following';
  /** Whether any member is known to have a priority. Otherwise nothing is sent or remembered. */
  isInUse = false;
  readonly transfers = { completed: 0, failed: 0 };
  readonly #options: HealthOptions;
  readonly #ports: LeaderPriorityPorts;
  readonly #backoff = new LeaderBackoff();
  /** The last index of the raft log at each tick of the last half election timeout. */
  readonly #lastIndexes: LogIndex[] = [];
  #phase: 'starting' | 'serving' | 'stopping' = 'starting';
  #ticks = 0;
  #lastProblem = -Infinity;
  /** An operator's choice of this leader, which a lower priority revokes. */
  #hold = { until: 0, priority: 0 };
  #lastLeader = NO_MEMBER;
  #isTransferring = false;
  /** While `waiting`: the fit voters with a higher priority, and since when each has been fit. */
  #fitSince = new Map<MemberId, number>();

  constructor(
    options: HealthOptions & { readonly leaderPriority: number },
    ports: LeaderPriorityPorts,
  ) {
    this.priority = options.leaderPriority;
    this.#options = options;
    this.#ports = ports;
    ports.events.roleChanged.on(({ leader }) => this.#noteLeader(leader));
    ports.events.leadershipOffered.on(({ isByOperator }) => {
      const holds = isByOperator && this.#higherVoters().length > 0;
      this.#hold = { until: holds ? this.#now + HOLD_TIMEOUTS : 0, priority: this.priority };
    });
  }

  /** Part of the response to the peer request `health`. */
  get report(): LeadershipReport | undefined {
    if (!this.isInUse) return undefined;
    const peers = [...this.#ports.health.peers];
    return {
      priority: this.priority,
      canLead: !this.#hasProblem() && this.#now >= this.#lastProblem + PROBLEM_TIMEOUTS,
      reaches: peers.flatMap(([id, peer]) => (isReachable(peer) ? hexId(id) : [])),
      delays: this.#backoff.delayedMembers(this.#now).map((id) => hexId(id)),
    };
  }

  /** In election timeouts, as are all times of this class. */
  get #now(): number {
    return this.#ticks / this.#options.electionTicks;
  }

  /** To be called when the member may serve clients. */
  start(): void {
    if (this.#phase === 'starting') this.#phase = 'serving';
  }

  /** To be called when the member begins to shut down. */
  stop(): void {
    this.#phase = 'stopping';
  }

  /** Orders the successors of a leader that stops; the highest is the best. */
  rankOf(id: MemberId): number {
    if (!this.isInUse) return 0;
    const isHealthy =
      this.#reportOf(id) === undefined ? this.#ports.health.isSynced(id) : this.#isFit(id);
    // A stop has one attempt, and cannot wait for a report that shows a voter to be paused.
    const isRecent = (this.#ports.member.raft.matchOf(id) ?? 0) >= (this.#lastIndexes.at(-2) ?? 0);
    if (!isHealthy || !isRecent) return -Number.MAX_VALUE;
    // In a rolling restart, the previous leader is still better than a member that should not lead.
    return this.#isDelayed(id) ? Math.min(this.#priorityOf(id), 0) - 0.5 : this.#priorityOf(id);
  }

  /** To be called at each tick of raft, after those of `Health` and `Redirection`. */
  tick(): void {
    const { member } = this.#ports;
    this.#ticks++;
    this.isInUse = member.cluster.members.some(({ id }) => this.#priorityOf(id) !== 0);
    // In a rolling restart, the next leader stops as soon as this member is ready.
    if (this.#phase !== 'starting' && this.#hasProblem()) this.#lastProblem = this.#now;
    this.#lastIndexes.push(member.raft.lastIndex);
    if (this.#lastIndexes.length > 1 + this.#options.electionTicks / 2) this.#lastIndexes.shift();
    const higher = this.#higherVoters();
    this.#enter(this.#findState(higher));
    if (this.state !== 'waiting') {
      this.#fitSince.clear();
      return;
    }
    const fit = higher.filter((id) => !this.#isDelayed(id) && this.#isFit(id));
    this.#fitSince = new Map(fit.map((id) => [id, this.#fitSince.get(id) ?? this.#now]));
    const successor = this.#chooseSuccessor();
    if (successor !== undefined) this.#transfer(successor);
  }

  #findState(higher: readonly MemberId[]): PriorityState {
    if (!this.#ports.member.raft.isLeader) return 'following';
    if (this.#isTransferring) return 'transferring';
    if (higher.length === 0) return 'preferred';
    if (this.#now < this.#hold.until && this.priority >= this.#hold.priority) return 'held';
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

  /** Followers keep the record too, since any of them can be the next leader. */
  #noteLeader(leader: MemberId): void {
    const previous = this.#lastLeader;
    if (leader === NO_MEMBER || leader === previous) return;
    this.#lastLeader = leader;
    if (!this.isInUse || previous === NO_MEMBER) return;
    if (this.#priorityOf(previous) >= this.#priorityOf(leader))
      this.#backoff.recordFailure(previous, this.#now);
  }

  #hasProblem(): boolean {
    const { health, redirection } = this.#ports;
    const waitMs = Math.max(health.disk.waitMs, health.self.trouble?.durationMs ?? 0);
    return (
      this.#phase !== 'serving' ||
      this.hasSlowDisk ||
      health.doubts.isInDoubt ||
      redirection.cause !== undefined ||
      waitMs >= this.#options.electionTimeoutMs / 2
    );
  }

  #reportOf(id: MemberId): LeadershipReport | undefined {
    return this.#ports.health.peers.get(id)?.report.leadership;
  }

  #priorityOf(id: MemberId): number {
    const { member, health } = this.#ports;
    return id === member.raft.id ? this.priority : (health.peers.get(id)?.priority ?? 0);
  }

  #higherVoters(): MemberId[] {
    return this.#ports.member.cluster.members.flatMap(({ id, isLearner }) =>
      !isLearner && this.#priorityOf(id) > this.priority ? id : [],
    );
  }

  /** One member's record suffices, since this member may have restarted and lost its own. */
  #isDelayed(id: MemberId): boolean {
    const peers = [...this.#ports.health.peers.values()];
    return (
      this.#backoff.delayedMembers(this.#now).includes(id) ||
      peers.some(({ report }) => report.leadership?.delays.includes(hexId(id)) === true)
    );
  }

  /** Whether a voter is healthy, up to date, and reaches every member that this leader reaches. */
  #isFit(id: MemberId): boolean {
    const { member, health } = this.#ports;
    const report = this.#reportOf(id);
    const progress = member.raft.status.progressOf(id);
    if (report?.canLead !== true || progress === undefined) return false;
    // Under constant writes, a distant voter never has the whole log.
    if (progress.match < (this.#lastIndexes[0] ?? 0)) return false;
    return [...health.peers].every(([other, peer]) =>
      other === id
        ? isReachable(peer)
        : !isReachable(peer) || report.reaches.includes(hexId(other)),
    );
  }

  #chooseSuccessor(): ClusterMember | undefined {
    const { member, peers, health } = this.#ports;
    // A stop and a stall have transfers of their own, and an election needs a quorum of working WALs.
    if (this.#phase === 'stopping' || health.disk.stall !== undefined) return undefined;
    if (member.raft.status.transferee !== NO_MEMBER || health.spareVoters < 0) return undefined;
    const fitFor = (id: MemberId): number => this.#now - (this.#fitSince.get(id) ?? Infinity);
    // Waiting for a better voter that is halfway there saves a second transfer.
    const best = chooseSuccessor(member, peers, {
      accepts: (id) => fitFor(id) >= FIT_TIMEOUTS / 2,
      rank: (id) => this.#priorityOf(id),
    });
    if (best === undefined || fitFor(best.id) < FIT_TIMEOUTS) return undefined;
    // Since an older report, the voter may have begun to shut down.
    return health.peers.get(best.id)?.reportTicks === 1 ? best : undefined;
  }

  #transfer(to: ClusterMember): void {
    const { member, logger } = this.#ports;
    const fields = {
      to: nameOf(to),
      priority: this.priority,
      'to-priority': this.#priorityOf(to.id),
    };
    logger.info('transferring leadership to a voter with a higher priority', fields);
    this.#isTransferring = true;
    member.moveLeader(to.id, (error) => {
      this.#isTransferring = false;
      if (error === undefined) this.transfers.completed++;
      else if (error.code !== 'SERVER_STOPPED') {
        this.transfers.failed++;
        this.#backoff.recordFailure(to.id, this.#now);
        logger.warn('failed to transfer leadership', { ...fields, error });
      }
    });
  }
}
