/** Starts every leadership transfer of this member, as `succession.ts` decides. Uses no disk. */

import { assert } from '../../../base/assert.ts';
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { LogFields } from '../../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import { type RunningClock, Timeout } from '../../../base/running-time.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import { nameOf } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import { ServerError, serverStopped } from '../../cluster/server-error.ts';
import {
  LeaderPriority,
  type LeaderPriorityOptions,
  type LeaderPriorityPorts,
} from './leader-priority.ts';
import {
  decideSuccession,
  lagLimit,
  type Reason,
  type Row,
  type Situation,
  type TransferRequest,
  type Voter,
} from './succession.ts';

/**
 * Election timeouts between attempts to transfer leadership. Each attempt blocks proposals, so the
 * delay doubles from the minimum to the maximum.
 */
const RETRY_TIMEOUTS_MIN = 2;
const RETRY_TIMEOUTS_MAX = 32;

/** Called once: with undefined when the target has become leader, or with an error. */
export type TransferDone = (error: ServerError | undefined) => void;

interface Transfer {
  readonly row: Row;
  readonly to: MemberId;
  /** The time by which a slow target should have the whole log. */
  readonly caughtUpMs: number;
  /** Set if an `ordered` transfer has replaced this one, whose target is then not to blame. */
  isReplaced?: boolean;
  readonly timer: Timer;
  readonly done: TransferDone | undefined;
}

export interface LeadershipPorts extends Omit<LeaderPriorityPorts, 'leadership'> {
  readonly transport: Pick<PeerActivity, 'activeSince'>;
  readonly clock: RunningClock;
  readonly scheduler: Scheduler;
}

export class Leadership {
  readonly priority: LeaderPriority;
  phase: 'starting' | 'serving' | 'stopping' | 'stopped' = 'starting';
  /**
   * A clock that advances only with ticks. Time in which this process was paused thus does not
   * count as time in which a voter was seen to be healthy.
   */
  nowMs = 0;
  /** `--slow-disk-threshold`, while this member exceeds it. */
  slowThresholdMs: number | undefined;
  /** The reason for a leadership transfer that is wanted, but has no eligible successor. */
  blockedReason: Reason | undefined;
  /** Completed transfers away from a stalled or slow disk. */
  diskTransfers = 0;
  readonly #options: LeaderPriorityOptions;
  readonly #ports: LeadershipPorts;
  /** The transfers whose result is not known yet. At most one is in progress in raft. */
  #pending: readonly Transfer[] = [];
  /** The last index of the raft log at each recent tick, oldest first. */
  readonly #lastIndexes: LogIndex[] = [];
  /** When this leader noticed its stall, and what its WAL had synced then. */
  #stalled: { readonly sinceMs: number; readonly persistedIndex: LogIndex } | undefined;
  #attempts: { readonly tried: readonly MemberId[]; readonly retryMs: number } | undefined;
  #cooldownUntilMs = 0;

  constructor(options: LeaderPriorityOptions, ports: LeadershipPorts) {
    this.#options = options;
    this.#ports = ports;
    this.priority = new LeaderPriority(options, {
      node: ports.node,
      state: ports.state,
      verdict: ports.verdict,
      health: ports.health,
      redirection: ports.redirection,
      events: ports.events,
      logger: ports.logger,
      leadership: this,
    });
    ports.events.roleChanged.on(({ leader }) => {
      this.#attempts = undefined;
      for (const transfer of this.#pending) if (transfer.to === leader) this.#finish(transfer);
    });
  }

  /**
   * Also true during the cooldown after a transfer for a slow disk: if this member led again then,
   * it could not give up leadership for that reason.
   */
  get hasSlowDisk(): boolean {
    return this.slowThresholdMs !== undefined || this.nowMs < this.#cooldownUntilMs;
  }

  isTransferring(reason: Reason, to?: MemberId): boolean {
    return this.#pending.some((one) => one.row.reason === reason && one.to === (to ?? one.to));
  }

  lagMsOf(id: MemberId): number {
    const match = this.#ports.node.matchOf(id) ?? 0;
    const at = this.#lastIndexes.findLastIndex((index) => index <= match);
    return at < 0
      ? Infinity
      : (this.#lastIndexes.length - 1 - at) * this.#options.heartbeatIntervalMs;
  }

  /** To be called when the member may serve clients. */
  start(): void {
    if (this.phase === 'starting') this.phase = 'serving';
  }

  /** To be called at each tick of raft, after those of `Health` and `Redirection`. */
  tick(): void {
    const { node, health } = this.#ports;
    this.nowMs += this.#options.heartbeatIntervalMs;
    if (node.isLeader && health.disk.stall !== undefined)
      this.#stalled ??= { sinceMs: this.nowMs, persistedIndex: node.status.persistedIndex };
    else this.#stalled = undefined;
    this.#recordLastIndex();
    this.priority.tick();
    if (this.#stalled !== undefined) this.#extendTransfer();
    this.#consider();
  }

  /** An operator's transfer to the voter `to`. */
  moveLeader(to: MemberId, done: TransferDone): void {
    const { node } = this.#ports;
    if (this.#isLeaving) return done(serverStopped());
    if (!node.isLeader) return done(new ServerError('SERVER_NOT_LEADER', 'not leader'));
    if (to === node.id) {
      this.priority.hold();
      return done(undefined);
    }
    if (!this.#consider({ reason: 'operator', among: [to] }, done))
      done(new ServerError('SERVER_BAD_LEADER_TRANSFEREE', 'bad leader transferee'));
  }

  /** Resolves when the transfer has completed or failed, or at once if none begins. */
  request(request: TransferRequest): Promise<void> {
    return new Promise((resolve) => {
      if (request.reason === 'stop' && this.phase !== 'stopped') this.phase = 'stopping';
      if (this.phase === 'stopped' || !this.#consider(request, () => resolve())) resolve();
    });
  }

  stop(): void {
    this.phase = 'stopped';
    for (const transfer of this.#pending) this.#finish(transfer, serverStopped());
  }

  get #isLeaving(): boolean {
    return this.phase === 'stopping' || this.phase === 'stopped';
  }

  /** The ticks since this leader noticed its stall, counting the current one; 1 without a stall. */
  get #stalledTicks(): number {
    const stalledMs = this.nowMs - (this.#stalled?.sinceMs ?? this.nowMs);
    return 1 + stalledMs / this.#options.heartbeatIntervalMs;
  }

  /** Keeps enough ticks for {@link lagMsOf} to measure any lag that a successor may have. */
  #recordLastIndex(): void {
    const keptTicks = lagLimit(this.#options.electionTicks, this.#stalledTicks);
    const recordedTicks = this.#lastIndexes.push(this.#ports.node.lastIndex);
    this.#lastIndexes.splice(0, recordedTicks - keptTicks);
  }

  /**
   * Restarts the transfer while its target catches up. Raft would abort it after an election
   * timeout, and accept entries again.
   */
  #extendTransfer(): void {
    const { node } = this.#ports;
    const { id, transferee } = node.status;
    const latest = this.#pending.at(-1);
    const isCatchingUp = latest?.to === transferee && this.nowMs < latest.caughtUpMs;
    const restartIntervalTicks = Math.floor(this.#options.electionTicks / 2);
    if (!isCatchingUp || this.#stalledTicks % restartIntervalTicks !== 0) return;
    // Raft ignores a repeated request, but a transfer to the leader itself aborts the current one.
    node.transferLeadership(id);
    node.transferLeadership(transferee);
  }

  /** Returns whether a transfer has begun. */
  #consider(request?: TransferRequest, done?: TransferDone): boolean {
    const decision = this.#ports.node.isLeader
      ? decideSuccession(this.#situation(request))
      : undefined;
    this.blockedReason = decision?.to === undefined ? decision?.row.reason : undefined;
    if (decision?.row.urgency !== 'needed') this.#attempts = undefined;
    if (decision?.to === undefined || !this.#mayBegin(decision.row)) return false;
    this.#begin(decision.row, decision.to, done);
    return true;
  }

  #mayBegin({ urgency }: Row): boolean {
    if (urgency === 'ordered') return true;
    if (this.#isLeaving || this.#ports.node.status.transferee !== NO_MEMBER) return false;
    if (urgency === 'needed') return this.nowMs >= (this.#attempts?.retryMs ?? 0);
    return this.#pending.length === 0;
  }

  #situation(request: TransferRequest | undefined): Situation {
    const { node, health, verdict } = this.#ports;
    const [{ stall }, stalled] = [health.disk, this.#stalled];
    return {
      electionTimeoutMs: this.#options.electionTimeoutMs,
      describeVoters: this.#describeVoters,
      hasPriorities: this.priority.isInUse,
      request,
      stall: stall && stalled && { ...stall, knownMs: this.nowMs - stalled.sinceMs },
      // Voting needs a WAL write. An idle WAL shows no stall even if it is on the hung disk, so it
      // must have synced something since the stall was noticed.
      canVote:
        stall?.stage !== 'WAL' && node.status.persistedIndex > (stalled?.persistedIndex ?? 0),
      isDiverged: verdict.defersToPeers,
      slowThresholdMs: this.nowMs < this.#cooldownUntilMs ? undefined : this.slowThresholdMs,
      transferee: node.status.transferee,
      tried: this.#attempts?.tried ?? [],
    };
  }

  readonly #describeVoters = (): Voter[] => {
    const { node, state } = this.#ports;
    return state.cluster.members
      .filter(({ id, isLearner }) => !isLearner && id !== node.id)
      .map(({ id }) => this.#voter(id));
  };

  #voter(id: MemberId): Voter {
    const { node, health, verdict, transport } = this.#ports;
    const peer = health.peers.get(id);
    const mayHaveDiverged = verdict.isDiverged
      ? !verdict.outvotedBy.includes(id)
      : verdict.differing.has(id);
    const trust = mayHaveDiverged ? 'mayHaveDiverged' : 'trusted';
    return {
      id,
      trust: peer?.rejectsClients === true ? 'rejectsClients' : trust,
      activeSince: transport.activeSince(id),
      isReplicating: node.status.progressOf(id)?.state === 'replicate',
      isSynced: health.isSynced(id),
      match: node.matchOf(id) ?? 0,
      lagMs: this.lagMsOf(id),
      waitMs: peer?.diskWaitMs,
      ackMs: (peer?.ackTicks ?? 0) * this.#options.heartbeatIntervalMs,
      isSilent: peer?.contact === 'silent',
      syncMs: peer?.report.syncMs,
      priority: this.priority.priorityOf(id),
      rank: this.priority.rankOf(id),
      fitMs: this.priority.fitMsOf(id),
      isFresh: peer?.reportTicks === 1,
    };
  }

  #begin(row: Row, to: Voter, done: TransferDone | undefined): void {
    const { node } = this.#ports;
    const { electionTimeoutMs } = this.#options;
    assert(
      node.isLeader && to.id !== node.id,
      'a transfer must be from the leader to another member',
    );
    const tried = this.#attempts?.tried ?? [];
    const timeouts = Math.min(RETRY_TIMEOUTS_MIN * 2 ** tried.length, RETRY_TIMEOUTS_MAX);
    this.#attempts = {
      tried: [...tried, to.id],
      retryMs: this.nowMs + timeouts * electionTimeoutMs,
    };
    if (row.cooldownMs !== undefined) this.#cooldownUntilMs = this.nowMs + row.cooldownMs;
    const catchUpMs = row.catchUpMs?.(to) ?? 0;
    const text = 'request timed out, leader transfer took too long';
    const timer = new Timeout(this.#ports, this.#options[row.timeout] + catchUpMs, () =>
      this.#finish(transfer, new ServerError('SERVER_TRANSFER_TIMEOUT', text)),
    );
    const transfer: Transfer = {
      row,
      to: to.id,
      caughtUpMs: this.nowMs + catchUpMs,
      timer,
      done,
    };
    for (const one of this.#pending) one.isReplaced ||= one.to === node.status.transferee;
    this.#pending = [...this.#pending, transfer];
    this.#announce(row, to);
    node.transferLeadership(to.id);
  }

  #announce(row: Row, to: Voter): void {
    if (row.startLog === undefined) return;
    const { logger, health } = this.#ports;
    const { level, message, fields } = row.startLog;
    logger[level](message, { ...this.#logFields(row, to.id), ...fields?.(health.disk, to) });
  }

  #logFields(row: Row, id: MemberId): LogFields {
    const to = nameOf(this.#ports.state.cluster.member(id) ?? { id, name: '' });
    return { to, ...row.logFields?.(this.priority, id) };
  }

  #finish(transfer: Transfer, error?: ServerError): void {
    const { row, to, timer, done } = transfer;
    timer.cancel();
    this.#pending = this.#pending.filter((one) => one !== transfer);
    if (error === undefined) row.onCompleted?.(this);
    else if (!this.#isLeaving && transfer.isReplaced !== true) {
      row.onFailed?.(this, to);
      if (row.failureLog !== undefined)
        this.#ports.logger.warn(row.failureLog, { ...this.#logFields(row, to), error });
    }
    done?.(error);
  }
}
