/**
 * The Ready loop: the counterpart of etcd's `raftNode` and apply loop, on the main thread.
 *
 * Messages, proposals and reads are collected during an event loop turn and given to raft together.
 * WAL writes are asynchronous: further Readys are taken while one is being synced, and those that
 * queue up share the next fsync (group commit). `README.md` has the order of steps.
 */

import { defined } from '../../../base/assert.ts';
import { guarded } from '../../../base/guarded.ts';
import type { LogIndex, MemberId, Term } from '../../../base/ids.ts';
import { type Message, MessageType, type Snapshot } from '../../../pb/index.ts';
import {
  NO_MEMBER,
  RAFT_DEFAULTS,
  type Ready,
  type SoftState,
  type VolatileReady,
} from '../../../raft/index.ts';
import { type ServerError, serverStopped } from '../../cluster/server-error.ts';
import { APPLY_SLICE_MS, ApplyQueue } from './apply-queue.ts';
import { LateHeartbeatDetector } from './late-heartbeat-detector.ts';
import { MembershipCommit } from './membership-commit.ts';
import { MessagesAfterPersist } from './messages-after-persist.ts';
import { NodeWal } from './node-wal.ts';
import type { MemberNodeOptions, MemberNodePorts } from './ports.ts';
import { QuickElection } from './quick-election.ts';
import type { RaftStatusView } from './raft-status-view.ts';
import {
  AppliedReads,
  LinearizableReads,
  type RedirectableCall,
  readContext,
  readContextId,
  type WaitingRead,
} from './reads.ts';
import { logRoleChange } from './role-log.ts';
import { StateResync } from './state-resync.ts';

/**
 * Owns the member's `Raft`. Methods that take input only queue it, or pass it to raft, and schedule
 * a turn; Readys are handled in that turn and when a WAL write completes.
 */
export class MemberNode {
  /** `etcd_server_leader_changes_seen_total`. A leader counts again after a leaderless gap. */
  leaderChanges = 0;
  /** Monotonic time at which this member last became leader; 0 if it never has. */
  leaderSinceMs = 0;
  /** Monotonic time at which this member learned of the current leader. */
  leaderKnownSinceMs = 0;
  readonly resync: StateResync;
  readonly wal: NodeWal;
  readonly #ports: MemberNodePorts;
  readonly #options: MemberNodeOptions;
  readonly #quickElection: QuickElection;
  readonly #reads: LinearizableReads;
  readonly #appliedReads = new AppliedReads();
  readonly #afterPersist: MessagesAfterPersist;
  readonly #heartbeats: LateHeartbeatDetector;
  readonly #committed: ApplyQueue;
  readonly #membership: MembershipCommit;
  /** Peer messages that the next turn steps into raft. */
  readonly #received: Message[] = [];
  #isTurnScheduled = false;
  #isStopped = false;
  #knownLeader: MemberId = NO_MEMBER;
  #removedLeader: MemberId | undefined;
  #leaderLostMs = -Infinity;
  /** When the last apply slice ended, if it ran out of time; otherwise Infinity. */
  #yieldedMs = Infinity;

  constructor(options: MemberNodeOptions, ports: MemberNodePorts) {
    this.#ports = ports;
    this.#options = options;
    this.wal = new NodeWal(ports);
    this.#quickElection = new QuickElection(options, {
      raft: ports.raft,
      scheduler: ports.scheduler,
      clock: ports.clock,
      wake: () => this.wake(),
    });
    this.#membership = new MembershipCommit(ports.raft.commitIndex);
    this.#reads = new LinearizableReads(options.requestTimeoutMs, {
      logger: ports.logger,
      scheduler: ports.scheduler,
      mayOverlap: ports.mayOverlap,
      wake: () => this.wake(),
      requestReadIndex: () => this.#requestReadIndex(),
    });
    const canApply = (): boolean => this.#canApply;
    this.#committed = new ApplyQueue({ ...ports, reads: this.#appliedReads, canApply });
    this.resync = new StateResync({
      raft: ports.raft,
      entries: ports.entries,
      transport: ports.transport,
      states: ports.states,
      wake: () => this.wake(),
    });
    this.#afterPersist = new MessagesAfterPersist(ports.transport);
    this.#heartbeats = new LateHeartbeatDetector(options.heartbeatIntervalMs, ports);
    // A new leader holds ReadIndex requests until its first commit, or drops them.
    ports.events.termStarted.on(() => {
      this.#reads.retry(ports.clock.monotonicMs());
      this.wake();
    });
  }

  get id(): MemberId {
    return this.#ports.raft.id;
  }

  get status(): RaftStatusView {
    return this.#ports.raft;
  }

  get term(): Term {
    return this.#ports.raft.term;
  }

  /** The leader's ID; 0 when none is known. */
  get leader(): MemberId {
    return this.#ports.raft.leader;
  }

  get isLeader(): boolean {
    return this.#ports.raft.role === 'leader';
  }

  /** Without a leader: the monotonic time by which an election should have succeeded. */
  get leaderExpectedUntilMs(): number {
    // A tick can lose the leader before a Ready reports it.
    const lostMs =
      this.#knownLeader === NO_MEMBER ? this.#leaderLostMs : this.#ports.clock.monotonicMs();
    const untilMs = Math.max(lostMs + this.#options.electionTimeoutMs, this.#quickElection.untilMs);
    return untilMs + this.#ports.clock.pausedMsSince(lostMs);
  }

  get committedIndex(): LogIndex {
    return this.#ports.raft.commitIndex;
  }

  get appliedIndex(): LogIndex {
    return this.#ports.raft.appliedIndex;
  }

  /** Size of the in-memory raft log. */
  get logBytes(): number {
    return this.#ports.raft.logBytes;
  }

  get lastIndex(): LogIndex {
    return this.#ports.raft.lastIndex;
  }

  /** `Progress.Match` of member `id`; undefined if it is unknown or this member is not leader. */
  matchOf(id: MemberId): LogIndex | undefined {
    return this.#ports.raft.progressOf(id)?.match;
  }

  /** Changes with each completed write of the WAL; undefined if none is outstanding. */
  get walPosition(): number | undefined {
    const { commits } = this.wal;
    return this.#afterPersist.isWriting || commits.isWriting ? commits.completedWrites : undefined;
  }

  /**
   * Whether this member waits for its WAL, or soon will: a response or membership change awaits an
   * fsync, or unsynced entries exceed half of `aheadBytesMax` or of an etcd leader's send window.
   */
  get isNearAheadLimit(): boolean {
    const { raft, transport } = this.#ports;
    if (raft.isNearAheadLimit || this.#membership.isSyncing || this.wal.commits.isAwaited)
      return true;
    if (this.isLeader || transport.supportsFailover(raft.leader)) return false;
    // An etcd leader ignores receipts (RAFT-I15), and pauses at its limit of in-flight MsgApps.
    // Assume the worst case, one entry in each.
    return 2 * (raft.lastIndex - raft.persistedIndex) > RAFT_DEFAULTS.inflightMessagesMax;
  }

  /** `etcd_server_heartbeat_send_failures_total`. */
  get lateHeartbeats(): number {
    return this.#heartbeats.late;
  }

  /** ReadIndex rounds that timed out unconfirmed (slow), or were repeated for a new leader. */
  get readIndexes(): { readonly slowRounds: number; readonly failedRounds: number } {
    return this.#reads;
  }

  /** Takes ownership of peer messages. Steps them at once, unless a turn is already scheduled. */
  received(messages: readonly Message[]): void {
    if (this.#isStopped) return;
    for (const message of messages) {
      if (message.type === MessageType.MsgSnap) {
        if (!this.#hasSnapshotDb(message)) continue;
        this.resync.received(message);
      }
      this.#received.push(message);
    }
    if (!this.#isTurnScheduled) this.#turn();
  }

  /** A MsgSnap without its database is dropped: raft would discard its log for a missing state. */
  #hasSnapshotDb({ snapshot }: Message): boolean {
    const { states } = this.#ports;
    return snapshot !== undefined && states?.has(snapshot.metadata.index) === true;
  }

  /** Reports that a message to member `id` was lost, like etcd's `ReportUnreachable`. */
  unreachable(id: MemberId): void {
    this.#ports.raft.reportUnreachable(id);
    this.wake();
  }

  /** Sends the entries that have been read from the WAL. */
  resumeAppends(): void {
    if (this.#isStopped) return;
    this.#ports.raft.resumeAppends();
    this.wake();
  }

  /** Reports that the process of member `id` seems to have exited. */
  peerGone(id: MemberId): void {
    if (this.#isStopped || !this.#ports.transport.supportsFailover(id)) return;
    // Step its queued messages first: stepped later, they would make it the known leader again.
    this.#turn();
    this.#quickElection.peerGone(id);
    this.wake();
  }

  /** Reports that the leader's removal is applied. The transport must still have that peer. */
  leaderRemoved(): void {
    if (this.#ports.transport.supportsFailover(this.leader)) this.#removedLeader = this.leader;
    this.wake();
  }

  /** Reports whether member `id` saved the snapshot sent to it, like etcd's `ReportSnapshot`. */
  snapshotSent(id: MemberId, isSaved: boolean): void {
    this.resync.sent(id);
    this.#ports.raft.reportSnapshot(id, isSaved);
    this.wake();
  }

  /** Starts a leadership transfer to the voter `to`. */
  transferLeadership(to: MemberId): void {
    guarded(() => this.#ports.raft.transferLeadership(to), this.#ports.fatal);
    this.wake();
  }

  /** Runs `read` after a ReadIndex that starts after this call is confirmed and applied. */
  linearizable(read: WaitingRead): void {
    if (this.#isStopped) return read.fail(serverStopped());
    this.#reads.add(read);
    this.wake();
  }

  get hasReads(): boolean {
    return this.#reads.hasReads;
  }

  /** Fails the linearizable reads of matching calls. */
  rejectReads(matches: (call: RedirectableCall) => boolean, error: ServerError): void {
    this.#reads.failWhere(({ call }) => call !== undefined && matches(call), error);
  }

  /** Sends a ReadIndex request for which no read waits, and returns its ID. */
  ping(): bigint {
    this.wake();
    return this.#requestReadIndex();
  }

  /** Runs `read` once the current local commit index is applied. Involves no ReadIndex. */
  whenApplied(read: WaitingRead): void {
    if (this.#isStopped) return read.fail(serverStopped());
    const { raft, clock } = this.#ports;
    const { appliedIndex: applied, commitIndex: index } = raft;
    this.#appliedReads.add(read, { index, applied, nowMs: clock.monotonicMs() });
  }

  /** Advances raft's logical clock; called once per heartbeat interval. */
  tick(): void {
    this.#ports.raft.tick();
    if (!this.#isTurnScheduled) this.#turn();
  }

  /** Times out reads, and retries an overdue ReadIndex. To be called periodically. */
  sweep(): void {
    const { clock } = this.#ports;
    this.#appliedReads.expire(clock);
    if (!this.#reads.hasReads) return;
    this.#reads.expire(clock);
    this.#reads.retryIfOverdue(clock.monotonicMs());
    this.wake();
  }

  /** Schedules a turn, unless one is scheduled. To be called whenever the loop may have work. */
  wake(): void {
    if (this.#isTurnScheduled || this.#isStopped) return;
    this.#isTurnScheduled = true;
    this.#ports.scheduler.defer(() => {
      this.#isTurnScheduled = false;
      this.#turn();
    });
  }

  checkInvariants(): void {
    this.#ports.raft.checkInvariants();
    this.#reads.checkInvariants();
    this.#afterPersist.checkInvariants();
    this.#committed.checkInvariants(this.committedIndex);
  }

  /** Stops the loop and fails all waiting reads. */
  stop(): void {
    this.#isStopped = true;
    this.#quickElection.stop();
    this.wal.commits.stop();
    const error = serverStopped();
    this.#reads.failWhere(() => true, error);
    this.#appliedReads.failAll(error);
  }

  /** Gives raft all input since the last turn; messages first, since they may change the leader. */
  #turn(): void {
    if (this.#isStopped) return;
    const { raft, clock, proposeQueued, confirmLeadership } = this.#ports;
    for (const message of this.#received.splice(0)) {
      if (!this.#mustWait(message)) raft.step(message);
      // Keep a waiting message, but drop an empty MsgApp: each heartbeat would queue another.
      else if (message.entries.length > 0) this.#received.push(message);
    }
    if (raft.leader === this.#removedLeader) this.#quickElection.peerGone(raft.leader, true);
    proposeQueued();
    confirmLeadership();
    if (this.#reads.hasReads) this.#reads.startRound(clock.monotonicMs());
    this.#advance();
  }

  #mustWait({ type, term }: Message): boolean {
    const { raft, clock } = this.#ports;
    if (type === MessageType.MsgProp) {
      // Raft would silently drop the proposal during a leadership transfer, which may yet fail.
      if (raft.leader !== NO_MEMBER) return raft.transferee !== NO_MEMBER;
      // A proposal without a term cannot be retried by its sender, so keep it for the next leader.
      return term === 0 && clock.monotonicMs() < this.leaderExpectedUntilMs;
    }
    // Backpressure: a leader can send from its WAL faster than this member applies.
    return type === MessageType.MsgApp && raft.isLogFull && raft.appliedIndex < raft.commitIndex;
  }

  /** A request that raft drops, for example without a leader, is retried like a lost one. */
  #requestReadIndex(): bigint {
    const id = this.#ports.ids.next();
    this.#ports.raft.readIndex(readContext(id));
    return id;
  }

  /** Handles the available Readys, then applies entries and runs reads for one time slice. */
  #advance(): void {
    const { raft } = this.#ports;
    while (this.#hasReady) this.#handle(raft.ready());
    // With a full WAL queue, heartbeats, reads, apply and a leadership transfer must still proceed.
    const volatile = this.#membership.isSyncing ? undefined : raft.volatileReady();
    if (volatile !== undefined) {
      this.#handleVolatile(volatile);
      // `readyBytesMax` may have left committed entries for the next turn.
      if (volatile.committedEntries.length > 0) this.wake();
    }
    this.#applySlice();
    this.wal.commits.writeDue();
    this.resync.check();
    this.#campaignIfSoleVoter();
  }

  /**
   * Whether to take another Ready. Backpressure: not while the WAL writer's queue is half full.
   * Each completed write of a Ready calls `#advance`, which resumes the loop.
   */
  get #hasReady(): boolean {
    if (this.#membership.isSyncing) return false;
    return this.#ports.raft.hasReady() && this.wal.hasRoom;
  }

  /** Starts the I/O of one Ready and queues its committed entries. Never waits for the disk. */
  #handle(taken: Ready): void {
    const ready = this.#membership.guard(taken);
    const { snapshot } = ready;
    // The leader's snapshot supersedes all unapplied entries.
    if (snapshot !== undefined) this.#committed.clear();
    this.#handleVolatile(ready);
    this.#afterPersist.add(ready, ready.mustSync);
    // A Ready without a write is never reported as persisted: raft would conclude that all earlier
    // Readys are durable, while one of them may still be in flight (NODE-I1).
    this.wal.write(ready, this.#membership.isSyncing, (error) => {
      this.#onPersisted(ready.number, error);
      if (snapshot !== undefined) this.#install(snapshot);
    });
  }

  #handleVolatile({ softState, messages, committedEntries, readStates }: VolatileReady): void {
    if (softState !== undefined) this.#handleSoftState(softState);
    // These do not depend on the write: a leader replicates while it syncs (Raft thesis §10.2.1).
    if (messages.length > 0) {
      this.#heartbeats.sent(messages);
      this.#ports.transport.send(messages);
    }
    for (const { context, index } of readStates) {
      const requestId = readContextId(context);
      this.#reads.confirmed(requestId, index);
      this.#ports.onReadIndex(requestId, index);
    }
    for (const entry of committedEntries) this.#committed.push(entry);
  }

  /** Swaps in the snapshot's database. Only valid once the snapshot's Ready is durable. */
  #install(snapshot: Snapshot): void {
    const { raft, states } = this.#ports;
    if (this.#isStopped) return;
    defined(states, 'a node that accepts snapshots must have an installer').install(
      snapshot,
      () => {
        // A removal halts the member before its owner stops the installer.
        if (this.#isStopped) return;
        raft.applied(snapshot.metadata.index);
        this.wake();
      },
    );
  }

  /** Called when the write of Ready `number` completes. Writes complete in order. */
  #onPersisted(number: number, error: Error | undefined): void {
    if (this.#isStopped) return;
    const { raft, fatal } = this.#ports;
    if (error !== undefined) {
      // A failed write or fsync is never retried: the content of the WAL is unknown after it.
      fatal(error);
      return;
    }
    guarded(() => {
      this.#membership.persisted(number);
      raft.persisted(number);
      this.wal.synced();
      this.#ports.onPersisted();
      this.#afterPersist.persisted(number);
      this.#advance();
    }, fatal);
  }

  #handleSoftState(state: SoftState): void {
    this.#heartbeats.reset();
    const previous = this.#knownLeader;
    const isNew = state.leader !== previous;
    this.#knownLeader = state.leader;
    const nowMs = this.#ports.clock.monotonicMs();
    if (isNew && state.leader === NO_MEMBER) this.#leaderLostMs = nowMs;
    else if (isNew) {
      this.leaderChanges++;
      this.leaderKnownSinceMs = nowMs;
      if (state.role === 'leader') this.leaderSinceMs = nowMs;
      this.#reads.leaderChanged(nowMs);
    }
    this.#ports.events.roleChanged.emit(state);
    logRoleChange(this.#ports.logger, { ...state, id: this.id, term: this.term }, previous);
  }

  /** The only voter needs no other votes, so it does not wait for the election timeout. */
  #campaignIfSoleVoter(): void {
    const { raft } = this.#ports;
    if (raft.role === 'follower' && raft.isSoleVoter && raft.campaign()) this.wake();
  }

  /** False during a membership sync, resync hold or snapshot install, or under backpressure. */
  get #canApply(): boolean {
    const { entries, raft } = this.#ports;
    if (this.#membership.isSyncing) return false;
    if (raft.appliedIndex >= this.resync.lastAllowed) return false;
    return entries().hasRoom && !raft.isInstalling && !this.#isStopped;
  }

  /**
   * Applies committed entries, then runs the reads whose index is applied. Work that is left after
   * {@link APPLY_SLICE_MS} continues in the next turn, so a backlog cannot starve heartbeats. That
   * slice is extended to half of the time spent waiting for it, so that new requests cannot starve
   * those already accepted.
   */
  #applySlice(): void {
    const { raft, clock } = this.#ports;
    const startMs = clock.monotonicMs();
    const waitedMs = Math.min(startMs - this.#yieldedMs, this.#options.electionTimeoutMs / 2);
    const endMs = startMs + Math.max(APPLY_SLICE_MS, waitedMs / 2);
    this.#committed.apply(startMs, endMs);
    const areReadsLeft = this.#reads.applied(raft.appliedIndex, () => clock.monotonicMs() >= endMs);
    const isWorkLeft = areReadsLeft || (this.#committed.length > 0 && this.#canApply);
    this.#yieldedMs = isWorkLeft ? clock.monotonicMs() : Infinity;
    if (isWorkLeft) this.wake();
    if (this.#hasReady) this.wake();
  }
}
