/**
 * The health of this member and of its peers, measured at each tick of raft. It decides nothing:
 * leadership transfer, redirection, the lease clock and the guards of membership changes read it.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Store } from '../../../mvcc/index.ts';
import type { Raft } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import { electionTimeoutMs } from '../../config/config.ts';
import { DiskHealth, type DiskHealthPorts } from './disk-health.ts';
import { type LeaderSample, LearnerLag } from './learner-lag.ts';
import { PeerHealth, type PeerHealthPorts } from './peer-health.ts';
import type { PeerReport } from './peer-report.ts';
import { SelfCheck, type SelfCheckPorts } from './self-check.ts';
import { StateCondition, type StateConditionPorts } from './state-condition.ts';
import { type Moment, TickClock } from './tick-clock.ts';

export interface HealthOptions {
  readonly heartbeatIntervalMs: number;
  readonly electionTicks: number;
  readonly electionTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** The feature gate `RedirectClients`. */
  readonly redirectClients: boolean;
}

export type HealthPorts = Omit<DiskHealthPorts & SelfCheckPorts, 'ticks' | 'disk'> &
  PeerHealthPorts &
  StateConditionPorts & {
    readonly raft: Raft;
    readonly state: () => { readonly cluster: Cluster; readonly store: Store };
    readonly activeSince: PeerActivity['activeSince'];
    readonly clock: Clock;
  };

/**
 * The timeout of a linearizable read that probes a peer. It is long enough for an overloaded peer,
 * which counts as reachable while the read waits.
 */
export function peerReadTimeoutMs(options: Parameters<typeof electionTimeoutMs>[0]): number {
  return 2 * electionTimeoutMs(options);
}

export class Health {
  readonly disk: DiskHealth;
  readonly self: SelfCheck;
  readonly stateCondition: StateCondition;
  /** Every other member. */
  readonly peers = new Map<MemberId, PeerHealth>();
  readonly #options: HealthOptions;
  readonly #ports: HealthPorts;
  readonly #ticks: TickClock;
  #lag: LearnerLag | undefined;
  /** The commit index at each tick of the last election timeout. */
  readonly #commits: LogIndex[] = [];
  readonly #waiting = new Set<{
    index: LogIndex;
    since: Moment;
    done: (isSynced: boolean) => void;
  }>();

  constructor(options: HealthOptions, ports: HealthPorts) {
    this.#options = options;
    this.#ports = ports;
    const ticks = (this.#ticks = new TickClock(options.heartbeatIntervalMs, ports.clock));
    this.disk = new DiskHealth(options, {
      positions: ports.positions,
      syncs: ports.syncs,
      conditions: ports.conditions,
      logger: ports.logger,
      ticks,
    });
    this.self = new SelfCheck(options, {
      raft: ports.raft,
      events: ports.events,
      wake: ports.wake,
      ping: ports.ping,
      hasCalls: ports.hasCalls,
      isNearLimit: ports.isNearLimit,
      isFetching: ports.isFetching,
      ticks,
      disk: this.disk,
    });
    this.stateCondition = new StateCondition(ports);
    // Reset each peer's count of successful reads, which may predate the new leader.
    ports.events.roleChanged.on(() => this.peers.forEach((peer) => (peer.reads = 0)));
  }

  /** How many more voters the cluster can lose; negative without a quorum. */
  get spareVoters(): number {
    const voters = this.#ports.state().cluster.members.filter(({ isLearner }) => !isLearner);
    return voters.filter(({ id }) => this.isSynced(id)).length - (voters.length >> 1) - 1;
  }

  /** The age of the newest state that this learner is known to have on disk. Undefined on a voter. */
  get learnerLagMs(): number | undefined {
    return this.#lag && this.#ports.clock.monotonicMs() - this.#lag.currentAtMs;
  }

  /** The response to the peer request `health`. */
  get report(): Required<Omit<PeerReport, 'leadership' | 'summary' | 'compaction'>> {
    const { raft, state } = this.#ports;
    const { rejectsClients } = this.stateCondition;
    // More lenient than `SelfCheck.isCutOff`: a ping can take two round trips, so that flag is
    // briefly true on a distant member that has no fault.
    const isCutOff = this.self.silenceMs >= this.#options.electionTimeoutMs / 2;
    return {
      waitMs: rejectsClients ? Infinity : this.disk.recentWaitMs,
      diskWaitMs: this.disk.recentWaitMs,
      syncMs: rejectsClients ? Infinity : Math.max(0, ...this.disk.syncsMs),
      syncedIndex: this.disk.stall !== undefined || isCutOff ? 0 : raft.persistedIndex,
      compactRevision: state().store.compactRevision,
    };
  }

  /** Whether a member would count towards a quorum: it responds, and {@link keepsUp}. */
  isSynced(id: MemberId): boolean {
    return (
      (id === this.#ports.raft.id || this.peers.get(id)?.responds === true) && this.keepsUp(id)
    );
  }

  /**
   * False if a member is known to be cut off or stalled, or not to have synced what was committed
   * an election timeout ago. For a peer that sends no report, such as etcd, only a leader can check
   * the synced index, by the peer's match index.
   */
  keepsUp(id: MemberId): boolean {
    const { raft } = this.#ports;
    const dueIndex = this.#commits[0] ?? 0;
    if (id === raft.id) return this.report.syncedIndex >= Math.max(1, dueIndex);
    const peer = this.peers.get(id);
    const isWaiting = (peer?.diskWaitMs ?? 0) >= this.#options.electionTimeoutMs;
    return peer?.isSynced ?? (!isWaiting && (raft.progressOf(id)?.match ?? dueIndex) >= dueIndex);
  }

  /** Whether a peer responds, and its disk is not known to hang. */
  canCatchUp(id: MemberId): boolean {
    const peer = this.peers.get(id);
    return peer?.responds === true && (peer.diskWaitMs ?? 0) < this.#options.electionTimeoutMs;
  }

  /**
   * Whether this member has still not synced entries that were committed an election timeout ago.
   */
  get isOutpaced(): boolean {
    return this.#ports.raft.persistedIndex < (this.#commits[0] ?? 0);
  }

  /**
   * Calls `done` with true once no stage is stalled and all currently committed entries are synced,
   * or with false after a request timeout.
   */
  whenSynced(done: (isSynced: boolean) => void): void {
    this.#waiting.add({ index: this.#ports.raft.commitIndex, since: this.#ticks.now, done });
    this.releaseWaiting();
  }

  /**
   * Completes the calls of {@link whenSynced} that are due. To be called after each sync of the
   * WAL.
   */
  releaseWaiting(): void {
    for (const waiting of this.#waiting) {
      const isSynced =
        this.disk.stall === undefined && this.#ports.raft.persistedIndex >= waiting.index;
      if (!isSynced && this.#ticks.msSince(waiting.since) < this.#options.requestTimeoutMs) return;
      this.#waiting.delete(waiting);
      waiting.done(isSynced);
    }
  }

  #measureLag(): void {
    const { leader, commitIndex, persistedIndex } = this.#ports.raft;
    this.#lag ??= new LearnerLag(this.#ticks.now.ms);
    this.#lag.tick(leader, this.#leaderSample(), Math.min(commitIndex, persistedIndex));
  }

  /** What the leader has reported since the previous tick. etcd reports no index, so its commit index must do. */
  #leaderSample(): LeaderSample | undefined {
    const { raft } = this.#ports;
    const leader = this.peers.get(raft.leader);
    if (leader?.reportTicks !== 0) return undefined;
    const isInContact = raft.ticksSinceContact < this.#options.electionTicks;
    const index = leader.runsEtcd && isInContact ? raft.commitIndex : leader.report.syncedIndex;
    const atMs = this.#ticks.now.ms - (leader.ticks + 1) * this.#options.heartbeatIntervalMs;
    return index === undefined || index === 0 ? undefined : { index, atMs };
  }

  /** To be called before each tick of raft. */
  tick(): void {
    const { raft, state, activeSince } = this.#ports;
    const { electionTicks, redirectClients } = this.#options;
    const { cluster } = state();
    this.#ticks.tick();
    this.disk.tick();
    this.self.tick();
    this.releaseWaiting();
    this.#commits.push(raft.commitIndex);
    if (this.#commits.length > electionTicks + 1) this.#commits.shift();
    if (cluster.isLearner) this.#measureLag();
    else this.#lag = undefined;
    const mayRedirect = redirectClients && this.self.trouble !== undefined && !cluster.isLearner;
    for (const id of this.peers.keys()) if (cluster.member(id) === undefined) this.peers.delete(id);
    for (const member of cluster.members) {
      if (member.id === raft.id) continue;
      const peer = this.peers.get(member.id) ?? new PeerHealth(electionTicks, this.#ports);
      this.peers.set(member.id, peer);
      peer.tick({
        member,
        isConnected: activeSince(member.id) !== undefined,
        isUrgent: !member.isLearner && (mayRedirect || this.disk.stall !== undefined),
        reads: !member.isLearner && mayRedirect,
        dueIndex: this.#commits[0] ?? 0,
        match: raft.progressOf(member.id)?.match,
        lastIndex: raft.lastIndex,
        nowMs: this.#ticks.now.ms,
      });
    }
  }
}
