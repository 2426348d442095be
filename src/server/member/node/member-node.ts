/**
 * The loop around raft. It gathers the requests and messages of a turn, hands them to raft, and
 * does what each Ready of raft asks for: write, send, apply. Entries go to the thread of the log at
 * once. While that syncs, the next batch forms here, and all that has queued is written with one
 * sync.
 */

import { defined } from '../../../base/assert.ts';
import type { LogIndex, MemberId, Term } from '../../../base/ids.ts';
import {
  type Entry,
  type HardState,
  type Message,
  MessageType,
  type Snapshot,
  type SnapshotMetadata,
} from '../../../pb/index.ts';
import { NO_MEMBER, type Raft, type Ready, type SoftState } from '../../../raft/index.ts';
import { encodeBatch, LOG_COMMANDS_MAX, type WalBatch } from '../../../wal/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { LateHeartbeatDetector } from '../peers/late-heartbeat-detector.ts';
import { CommitBroadcastTimer } from './commit-broadcast-timer.ts';
import { guarded } from './guarded.ts';
import { LocalProposals } from './local-proposals.ts';
import { MembershipCommit } from './membership-commit.ts';
import { MessagesAfterPersist } from './messages-after-persist.ts';
import { PendingProposals, type WaitingRequest } from './pending-proposals.ts';
import type { MemberNodeOptions, MemberNodePorts } from './ports.ts';
import {
  AppliedReads,
  LinearizableReads,
  readContext,
  readContextId,
  type WaitingRead,
} from './reads.ts';
import { StateResync } from './state-resync.ts';

/**
 * Time that one turn may spend on applying entries and on reads, before other events get theirs.
 */
const APPLY_SLICE_MS = 5;
/** Entries applied between two looks at the clock. */
const APPLY_ENTRIES_PER_LOOK = 64;

/** Raft without what would change it. */
export type RaftStatusView = Pick<
  Raft,
  | 'id'
  | 'term'
  | 'vote'
  | 'role'
  | 'leader'
  | 'transferee'
  | 'commitIndex'
  | 'appliedIndex'
  | 'persistedIndex'
  | 'confState'
  | 'progressOf'
>;

export class MemberNode {
  /** How often a leader became known, the same one as before included. */
  leaderChanges = 0;
  /** Monotonic time at which this member became leader for the last time; 0 if it never has. */
  leaderSinceMs = 0;
  /** Monotonic time since when the leader is known. */
  leaderKnownSinceMs = 0;
  readonly renewal: StateResync;
  readonly #ports: MemberNodePorts;
  readonly #requestTimeoutMs: number;
  readonly #reads: LinearizableReads;
  readonly #appliedReads = new AppliedReads();
  readonly #waiting = new PendingProposals();
  readonly #own = new LocalProposals();
  readonly #late: MessagesAfterPersist;
  readonly #heartbeats: LateHeartbeatDetector;
  readonly #commitBroadcast: CommitBroadcastTimer;
  readonly #membership: MembershipCommit;
  /** Messages that have come since the last turn. The next turn takes all of them. */
  #received: Message[] = [];
  /** Committed entries; those from `#committedAt` on are still to be applied. */
  #committed: Entry[] = [];
  #committedAt = 0;
  #turnPlanned = false;
  #isStopped = false;
  /** Whether an applied entry has something to be sent before its answer leaves. */
  #hasNews = false;
  #knownLeader: MemberId = NO_MEMBER;
  /**
   * A commit index that has moved, to be written with the next entries or at the next tick. Written
   * by itself it would double the writes to the log, and the times that both threads wake up.
   */
  #unwrittenState: HardState | undefined;

  constructor(options: MemberNodeOptions, ports: MemberNodePorts) {
    this.#ports = ports;
    this.#requestTimeoutMs = options.requestTimeoutMs;
    this.#membership = new MembershipCommit(ports.raft.commitIndex);
    this.#reads = new LinearizableReads(options.requestTimeoutMs, ports.logger);
    this.renewal = new StateResync({ ...ports, wake: () => this.wake() });
    this.#late = new MessagesAfterPersist(ports.transport);
    this.#heartbeats = new LateHeartbeatDetector(options.heartbeatIntervalMs, ports);
    this.#commitBroadcast = new CommitBroadcastTimer({ ...ports, wake: () => this.wake() });
  }

  get id(): MemberId {
    return this.#ports.raft.id;
  }

  /** All of raft's numbers, for metrics and debugging. */
  get status(): RaftStatusView {
    return this.#ports.raft;
  }

  get term(): Term {
    return this.#ports.raft.term;
  }

  /** Id of the leader; 0 when none is known. */
  get leader(): MemberId {
    return this.#ports.raft.leader;
  }

  get isLeader(): boolean {
    return this.#ports.raft.role === 'leader';
  }

  get committedIndex(): LogIndex {
    return this.#ports.raft.commitIndex;
  }

  get appliedIndex(): LogIndex {
    return this.#ports.raft.appliedIndex;
  }

  /** Memory that the log takes, in bytes. */
  get logBytes(): number {
    return this.#ports.raft.logBytes;
  }

  get lastIndex(): LogIndex {
    return this.#ports.raft.lastIndex;
  }

  /**
   * Index up to which the log of member `id` is known to equal this leader's. Undefined when this
   * member does not lead, or has no member of that id.
   */
  matchOf(id: MemberId): LogIndex | undefined {
    return this.#ports.raft.progressOf(id)?.match;
  }

  /** Number of heartbeats that this member sent too late. */
  get lateHeartbeats(): number {
    return this.#heartbeats.late;
  }

  /** Numbers of ReadIndex rounds that failed: for want of an answer, and by a change of leader. */
  get readIndexes(): { readonly slowRounds: number; readonly failedRounds: number } {
    return this.#reads;
  }

  /**
   * Queues one entry for the batch of this turn. The entry waits while there is no leader or the
   * log is full; after the request time-out it is dropped, and {@link sweep} returns its request.
   */
  propose(data: Uint8Array, request: WaitingRequest): void {
    if (this.#isStopped) return;
    this.#waiting.add(data, request);
    this.wake();
  }

  /**
   * Appends one entry at once, ahead of the queued ones. False when this member does not lead, or
   * its log is full: the entry is dropped.
   */
  proposeAsLeader(data: Uint8Array): boolean {
    const { raft } = this.#ports;
    if (this.#isStopped || raft.role !== 'leader') return false;
    if (raft.propose([data]).kind === 'dropped') return false;
    this.wake();
    return true;
  }

  /** Size of the entries that raft has not taken yet. */
  get queuedBytes(): number {
    return this.#waiting.bytes;
  }

  /** Takes messages of other members, which belong to the node from now on, into its next turn. */
  received(messages: readonly Message[]): void {
    if (this.#isStopped) return;
    for (const message of messages) {
      if (message.type === MessageType.MsgSnap) {
        if (!this.#hasState(message)) continue;
        this.renewal.received(message);
      }
      this.#received.push(message);
    }
    this.wake();
  }

  /**
   * Whether the database of a snapshot message is here. Without it the member would have no state.
   */
  #hasState({ snapshot }: Message): boolean {
    const { states } = this.#ports;
    return snapshot !== undefined && states?.has(snapshot.metadata.index) === true;
  }

  /** To be called when a message to member `id` was lost. */
  unreachable(id: MemberId): void {
    this.#ports.raft.reportUnreachable(id);
    this.wake();
  }

  /**
   * To be called when member `id` has saved the snapshot that it was sent, or the snapshot was
   * lost.
   */
  snapshotSent(id: MemberId, isSaved: boolean): void {
    this.renewal.sent(id);
    this.#ports.raft.reportSnapshot(id, isSaved);
    this.wake();
  }

  /**
   * Has the others told, as leader, what is committed. To be called while an entry is applied: they
   * hear of it before its answer leaves.
   */
  broadcastCommit(): void {
    const { raft } = this.#ports;
    if (!raft.hasUnsentCommit) return;
    raft.broadcastCommit();
    this.#hasNews = true;
  }

  /** Hands leadership over to a voter, as leader. */
  transferLeadership(to: MemberId): void {
    this.#ports.raft.transferLeadership(to);
    this.wake();
  }

  /** Asks the leader again for all rounds of reads that it has not answered. */
  askReadsAgain(): void {
    this.#askForReads(this.#reads.unconfirmed());
    this.wake();
  }

  /** Runs `read` when this member's state is at least as new as now. */
  linearizable(read: WaitingRead): void {
    this.#reads.add(read);
    this.wake();
  }

  /** Runs `read` when everything committed by now is applied. */
  whenApplied(read: WaitingRead): void {
    const { raft, clock } = this.#ports;
    const { appliedIndex: applied, commitIndex: index } = raft;
    this.#appliedReads.add(read, { index, applied, nowMs: clock.monotonicMs() });
  }

  /** One tick of raft's logical clock. */
  tick(): void {
    this.#ports.raft.tick();
    this.writeCommit();
    this.wake();
  }

  /**
   * Ends reads and drops entries that have waited for too long at `nowMs`, monotonic, and asks
   * again for reads without an answer. Returns the ids of the requests whose entries it dropped.
   */
  sweep(nowMs: number): readonly bigint[] {
    const neverTaken = this.#waiting.dropOverdue(nowMs - this.#requestTimeoutMs);
    this.#reads.expire(nowMs);
    this.#appliedReads.expire(nowMs);
    this.#askForReads(this.#reads.overdue(nowMs));
    this.wake();
    return neverTaken;
  }

  /** Plans a turn. To be called when anything has changed that the node may act on. */
  wake(): void {
    if (this.#turnPlanned || this.#isStopped) return;
    this.#turnPlanned = true;
    this.#ports.scheduler.defer(() => {
      this.#turnPlanned = false;
      this.#turn();
    });
  }

  checkInvariants(): void {
    this.#ports.raft.checkInvariants();
    this.#own.checkInvariants();
  }

  /** Stops the loop, and fails all reads that wait. */
  stop(): void {
    this.#isStopped = true;
    const error = new ServerError('SERVER_STOPPED', 'server stopped');
    this.#reads.failAll(error);
    this.#appliedReads.failAll(error);
  }

  #turn(): void {
    if (this.#isStopped) return;
    const { raft, confChanges, ids } = this.#ports;
    const received = this.#received;
    this.#received = [];
    for (const message of received) raft.step(message);
    this.#waiting.offerTo(raft, this.#own);
    confChanges.offerTo(raft);
    if (this.#reads.hasForming) {
      const context = ids.next();
      this.#reads.startRound(context, this.#ports.clock.monotonicMs());
      this.#askForReads([context]);
    }
    this.#advance();
  }

  #askForReads(contexts: readonly bigint[]): void {
    for (const context of contexts) this.#ports.raft.readIndex(readContext(context));
  }

  /** Handles every Ready there is, then applies entries and runs reads for a slice of time. */
  #advance(): void {
    const { raft } = this.#ports;
    while (this.#hasReady) this.#handle(raft.ready());
    this.#commitBroadcast.look();
    this.#applySlice();
    this.renewal.look();
    if (this.#hasNews) {
      this.#hasNews = false;
      while (this.#hasReady) this.#handle(raft.ready());
      this.wake();
    }
    this.#leadIfAlone();
  }

  /**
   * Whether to take another Ready. Not while the log's writer has half of the commands that it can
   * queue: each write that ends leads back here.
   */
  get #hasReady(): boolean {
    const { raft, log } = this.#ports;
    if (this.#membership.isSyncing) return false;
    return raft.hasReady() && log.pending < LOG_COMMANDS_MAX / 2;
  }

  #handle(taken: Ready): void {
    const { log, transport } = this.#ports;
    const ready = this.#membership.guard(taken);
    const { snapshot } = ready;
    if (snapshot !== undefined) this.#beginAnew(snapshot);
    if (ready.softState !== undefined) this.#softState(ready.softState);
    if (ready.messages.length > 0) {
      this.#heartbeats.sent(ready.messages);
      transport.send(ready.messages);
    }
    this.#late.add(ready, ready.mustSync);
    // A commit index may be lost, as it can be learned again: it waits for entries to go with.
    this.#unwrittenState = ready.hardState ?? this.#unwrittenState;
    if (ready.mustSync) {
      const batch = this.#batchOf(ready.entries);
      log.append(this.#membership.isSyncing ? { ...batch, mustSync: true } : batch, (error) => {
        this.#persisted(ready.number, error);
        if (snapshot !== undefined) this.#install(snapshot.metadata);
      });
    }
    // A Ready with nothing to write is never reported as persisted: to raft that would mean that
    // all Readys before it are on disk, and one of them may still be on its way there.
    for (const entry of ready.committedEntries) this.#committed.push(entry);
    for (const state of ready.readStates) {
      this.#reads.confirmed(readContextId(state.context), state.index);
    }
  }

  #batchOf(entries: readonly Entry[]): WalBatch {
    const state = this.#unwrittenState;
    this.#unwrittenState = undefined;
    return encodeBatch(entries, state);
  }

  /**
   * Writes a commit index that has moved without entries to go with: at each tick, and before a
   * stop. So the log of an idle or stopped member says all that is committed.
   */
  writeCommit(): void {
    const { log, fatal } = this.#ports;
    if (this.#unwrittenState === undefined || log.pending >= LOG_COMMANDS_MAX / 2) return;
    log.append(this.#batchOf([]), (error) => {
      if (error !== undefined && !this.#isStopped) fatal(error);
    });
  }

  /** Lets the log begin anew at `snapshot`, whose database will take the place of the state. */
  #beginAnew(snapshot: Snapshot): void {
    this.#committed = [];
    this.#committedAt = 0;
    this.#ports.log.saveSnapshot(snapshot, (error) => {
      if (error !== undefined) this.#ports.fatal(error);
    });
  }

  #install(metadata: SnapshotMetadata): void {
    const { raft, states } = this.#ports;
    if (this.#isStopped) return;
    defined(states, 'snapshots without a state are dropped').install(metadata, () => {
      raft.applied(metadata.index);
      this.wake();
    });
  }

  #persisted(number: number, error: Error | undefined): void {
    if (this.#isStopped) return;
    const { raft, fatal } = this.#ports;
    if (error !== undefined) {
      // A failed write or sync is never retried: the log on disk is in an unknown state.
      fatal(error);
      return;
    }
    guarded(() => {
      this.#membership.persisted(number);
      raft.persisted(number);
      this.#late.persisted(number);
      this.#advance();
    }, fatal);
  }

  #softState(state: SoftState): void {
    this.#heartbeats.reset();
    const former = this.#knownLeader;
    const isNew = state.leader !== former;
    this.#knownLeader = state.leader;
    if (isNew && state.leader !== NO_MEMBER) {
      this.leaderChanges++;
      this.leaderKnownSinceMs = this.#ports.clock.monotonicMs();
      if (state.role === 'leader') this.leaderSinceMs = this.leaderKnownSinceMs;
      this.#reads.leaderChanged();
    }
    this.#ports.onSoftState(state, former);
  }

  /** Campaigns at once as the only voter: there is nobody to wait for. */
  #leadIfAlone(): void {
    const { raft } = this.#ports;
    if (raft.role === 'follower' && raft.isSoleVoter && raft.campaign()) this.wake();
  }

  get #canApply(): boolean {
    const { entries, raft } = this.#ports;
    if (this.#membership.isSyncing) return false;
    if (raft.appliedIndex >= this.renewal.lastAllowed) return false;
    return entries().hasRoom && !raft.isInstalling && !this.#isStopped;
  }

  /**
   * Applies committed entries, then runs reads whose index is applied. After {@link APPLY_SLICE_MS}
   * it leaves the rest to the next turn, so that other events get theirs.
   */
  #applySlice(): void {
    const { raft, clock, coalesce } = this.#ports;
    const startMs = clock.monotonicMs();
    if (this.#committed.length > 0) coalesce(() => this.#applyCommitted(startMs));
    if (this.#committedAt === this.#committed.length) {
      this.#committed = [];
      this.#committedAt = 0;
    } else if (this.#canApply) {
      this.wake();
    }
    const areReadsLeft = this.#reads.applied(
      raft.appliedIndex,
      () => clock.monotonicMs() - startMs >= APPLY_SLICE_MS,
    );
    if (areReadsLeft) this.wake();
    this.#appliedReads.applied(raft.appliedIndex);
    if (this.#hasReady) this.wake();
  }

  #applyCommitted(startMs: number): void {
    const { clock } = this.#ports;
    const entries = this.#ports.entries();
    let nowMs = startMs;
    while (this.#committedAt < this.#committed.length && this.#canApply) {
      const end = Math.min(this.#committed.length, this.#committedAt + APPLY_ENTRIES_PER_LOOK);
      while (this.#committedAt < end && this.#canApply) {
        const entry = this.#committed[this.#committedAt++] as Entry;
        entries.apply(entry, nowMs, this.#own.take(entry)?.logged);
      }
      nowMs = clock.monotonicMs();
      if (nowMs - startMs >= APPLY_SLICE_MS) break;
    }
  }
}
