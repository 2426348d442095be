/**
 * The raft state machine of one member, like etcd's RawNode: synchronous, deterministic, and
 * without I/O.
 *
 * Inputs are method calls (ticks, messages, proposals, acknowledgements). All effects are returned
 * as data, in a {@link Ready}. After each input, process Readys while `hasReady()` is true.
 */

import { assert, defined } from '../base/assert.ts';
import type { LogIndex, MemberId, Term } from '../base/ids.ts';
import {
  type ConfChange,
  type ConfChangeV2,
  type ConfState,
  type Entry,
  EntryType,
  type HardState,
  type Message,
} from '../pb/index.ts';
import { sendBacklog } from './appends.ts';
import { configurationOf, confStateOf } from './configuration.ts';
import { campaign, countOwnVote, forgetLeader, tick } from './election.ts';
import type { EntryId } from './entry-buffer.ts';
import { RaftError } from './errors.ts';
import { requestConfirmation } from './heartbeat.ts';
import { applyConfChange, maybeLeaveJoint } from './membership.ts';
import type { RaftOptions, RaftPorts } from './options.ts';
import type { ProgressState } from './progress.ts';
import {
  acceptsProposals,
  appendQueuedConfChanges,
  type ProposeOutcome,
  propose,
  proposeConfChange,
} from './proposals.ts';
import { RaftLog } from './raft-log.ts';
import { RaftState } from './raft-state.ts';
import { type ReadOutcome, requestRead } from './reads.ts';
import { type Ready, ReadyBuilder, type VolatileReady } from './ready.ts';
import { acknowledgeOwnLog } from './replication.ts';
import { NO_MEMBER, type RoleName } from './role.ts';
import { step } from './step.ts';
import { ownTermProof, provenFollower, type TermProof } from './term-proof.ts';
import { type TransferOutcome, transferLeadership } from './transfer.ts';

/**
 * The state that a member recovers at startup. All of it must be durable, so sync the WAL after
 * reading it.
 */
export interface RaftBoot {
  readonly hardState: HardState;
  /** The configuration as of `applied`. */
  readonly confState: ConfState;
  /** The last entry included in the snapshot; {0, 0} if there is none. */
  readonly snapshot: EntryId;
  /** All entries after `snapshot`. */
  readonly entries: readonly Entry[];
  /**
   * The last entry that the state machine has applied. Later committed entries are returned again.
   */
  readonly applied: LogIndex;
}

/** The leader's view of one member's progress, including its own. */
export interface MemberProgress {
  /** Highest index known to be persisted on the member and to match the leader's log. */
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly state: ProgressState;
  /** Whether the member has responded since the last CheckQuorum. */
  readonly isActive: boolean;
}

export class Raft {
  readonly #state: RaftState;
  readonly #ready: ReadyBuilder;
  /**
   * Indexes of the configuration changes that a Ready has returned and that are not applied yet.
   */
  readonly #confChanges: LogIndex[] = [];

  /** Throws RAFT_BOOT_INVALID or RAFT_CONF_UNSUPPORTED. */
  constructor(options: RaftOptions, boot: RaftBoot, ports: RaftPorts) {
    const { hardState, snapshot, entries, applied } = boot;
    checkBoot(boot);
    // Commit-only changes of the HardState are not synced, so it may lag behind what was applied.
    const commit = Math.max(hardState.commit, applied);
    const log = new RaftLog(snapshot, entries, { applied, commit }, options.aheadBytesMax);
    // A torn write can leave entries of a term whose HardState is lost; no vote was cast in it.
    const term = Math.max(hardState.term, log.last.term);
    const configuration = configurationOf(boot.confState);
    const durable = { term: hardState.term, vote: hardState.vote };
    this.#state = new RaftState(options, ports, { log, configuration, term, durable });
    this.#ready = new ReadyBuilder(this.#state, hardState);
  }

  /** Advances the logical clock by one tick, which drives elections and heartbeats. */
  tick(): void {
    this.#state.checkWal();
    tick(this.#state);
    // A leadership transfer may have been aborted, and an idle leader applies no further entry.
    appendQueuedConfChanges(this.#state);
  }

  /**
   * Campaigns now, without waiting for the election timeout. Returns false if this member is
   * already the leader, is not a voter, or must first apply a committed configuration change or a
   * snapshot. A single voter becomes leader as soon as its term and vote are persisted.
   */
  campaign(): boolean {
    return campaign(this.#state);
  }

  /**
   * Makes a following voter grant pre-votes, until its leader's next message. Returns false, and
   * does nothing, in any other role, or without PreVote unless the leader `isRemoved`.
   */
  forgetLeader(isRemoved = false): boolean {
    return forgetLeader(this.#state, isRemoved);
  }

  /**
   * While set, this member accepts no leadership transfer, and campaigns only after it has rejected
   * a candidate for a shorter log: it may then be the only member that can win.
   */
  avoidLeadership(avoids: boolean): void {
    this.#state.avoidsLeadership = avoids;
  }

  /** Whether it has granted a pre-vote to a lower ID in this term, since {@link forgetLeader}. */
  get hasWithdrawn(): boolean {
    return this.#state.hasWithdrawn;
  }

  /** Whether the term and vote are on disk. Until then, no vote or request for one is sent. */
  get isVoteDurable(): boolean {
    return this.#state.isVoteDurable;
  }

  /**
   * Processes a message from a peer, and takes ownership of it and its bytes. Invalid messages are
   * ignored. Throws RAFT_DIVERGED or RAFT_LOG_LOST, after which the member must stop.
   */
  step(message: Message): void {
    step(this.#state, message);
  }

  /**
   * Proposes one entry per payload, in order, all or none. Takes ownership of the payloads. With
   * `isBound`, a follower binds them to its term, which its leader must support (RAFT-I14).
   */
  propose(payloads: readonly Uint8Array[], isBound = false): ProposeOutcome {
    return propose(this.#state, payloads, isBound);
  }

  /** Whether {@link propose} would append or forward its entries now. */
  get acceptsProposals(): boolean {
    return acceptsProposals(this.#state);
  }

  proposeConfChange(change: ConfChange, isBound = false): ProposeOutcome {
    return proposeConfChange(this.#state, change, isBound);
  }

  /** Starts a leadership transfer to a voter, or forwards the request to the leader. */
  transferLeadership(to: MemberId): TransferOutcome {
    return transferLeadership(this.#state, to);
  }

  /**
   * Reports that a message to `id` could not be sent. The leader goes back to probing that
   * follower.
   */
  reportUnreachable(id: MemberId): void {
    const { role } = this.#state;
    if (role.name === 'leader') role.progress.get(id)?.reportUnreachable();
  }

  /**
   * Reports whether a MsgSnap was delivered to `id` in full. Call this once for every MsgSnap, even
   * a dropped one: until then, `id` gets no entries.
   */
  reportSnapshot(id: MemberId, isDelivered: boolean): void {
    const { role } = this.#state;
    if (role.name === 'leader') role.progress.get(id)?.reportSnapshot(isDelivered);
  }

  /** Sends the entries that `RaftPorts.compacted` was still loading. */
  resumeAppends(): void {
    const { role } = this.#state;
    if (role.name !== 'leader') return;
    for (const [id, progress] of role.progress)
      if (id !== this.id) sendBacklog(this.#state, id, progress);
  }

  /**
   * Requests an index such that a read after applying it is linearizable. Takes ownership of
   * `context`, and returns it with the index in a ReadState. Every call needs a new context, a retry
   * too: leaders before etcd 3.7 confirm reads by it (RAFT-I13).
   */
  readIndex(context: Uint8Array): ReadOutcome {
    return requestRead(this.#state, context);
  }

  /**
   * Gives this leader's next heartbeats a new number, and returns it. Once {@link confirmedHeartbeat}
   * reaches it, a quorum was still in this term after the call. Sends nothing.
   */
  numberHeartbeats(): number {
    const { role } = this.#state;
    assert(role.name === 'leader', 'only a leader may send heartbeats');
    return role.reads.nextNumber();
  }

  /** Sends this leader's heartbeats now, in addition to those of its ticks. */
  sendHeartbeats(): void {
    const { role } = this.#state;
    if (role.name === 'leader') requestConfirmation(this.#state, role);
  }

  /** The highest heartbeat number of this term that a quorum has echoed; 0 unless leader. */
  get confirmedHeartbeat(): number {
    const { role, configuration } = this.#state;
    return role.name === 'leader' ? role.reads.confirmedNumber(configuration) : 0;
  }

  /** For a request to the leader that bypasses raft. Valid only for calls that have already arrived. */
  get termProof(): TermProof | undefined {
    return ownTermProof(this.#state);
  }

  /** The sender of `proof`, if it counts in this term; otherwise 0. */
  provenFollower(proof: TermProof | undefined): MemberId {
    return provenFollower(this.#state, proof);
  }

  /** Whether this leader, a {@link provenFollower} and the members that echoed `number` are a quorum. */
  isConfirmed(number: number, follower: MemberId): boolean {
    const { role, configuration } = this.#state;
    return role.name === 'leader' && role.reads.isConfirmed(configuration, number, follower);
  }

  hasReady(): boolean {
    return this.#ready.hasReady;
  }

  /** Returns the outstanding work. See {@link Ready} for the order in which to do it. */
  ready(): Ready {
    const ready = this.#ready.take();
    // A snapshot supersedes the committed entries that were returned but not applied.
    if (ready.snapshot !== undefined) this.#confChanges.length = 0;
    for (const { index, type } of ready.committedEntries) {
      if (type !== EntryType.EntryNormal) this.#confChanges.push(index);
    }
    return ready;
  }

  /**
   * Takes what needs no write out of the next Ready, for a caller that cannot start another write.
   * Undefined without a Ready, or if it commits a configuration change, whose messages a caller may
   * hold back.
   */
  volatileReady(): VolatileReady | undefined {
    if (!this.hasReady() || this.#state.log.hasApplicableConfChange) return undefined;
    return this.#ready.takeVolatile();
  }

  /**
   * Reports that all Readys up to `number` are persisted. A log index would be ambiguous: an entry
   * that was overwritten while its write was in flight can reappear with the same index and term,
   * and the older write must not mark it as durable.
   */
  persisted(number: number): void {
    const state = this.#state;
    this.#ready.persisted(number);
    // Not `else if`: a candidate whose own vote wins the election is the leader by the second
    // check.
    if (state.role.name === 'candidate') countOwnVote(state, state.role);
    if (state.role.name === 'leader') acknowledgeOwnLog(state, state.role);
  }

  /**
   * Reports that the entries up to `index`, or the snapshot at `index`, are applied.
   * `applyConfChange` must already have been called for each configuration change among them.
   */
  applied(index: LogIndex): void {
    const pending = this.#confChanges[0] ?? Infinity;
    assert(
      index < pending,
      'applyConfChange must be called before its entry is reported as applied',
    );
    this.#state.log.appliedTo(index);
    maybeLeaveJoint(this.#state, index);
    appendQueuedConfChanges(this.#state);
  }

  /**
   * Applies the next committed configuration change. `change` is the content of its entry, with
   * node ID 0 if the state machine rejected it. Returns the new configuration.
   */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    assert(!this.isInstalling, 'a pending snapshot must be installed before entries are applied');
    defined(this.#confChanges.shift(), 'a configuration change must come from a committed entry');
    applyConfChange(this.#state, change);
    return this.confState;
  }

  /**
   * Discards the persisted entries up to and including `index`, which must be applied. A follower
   * that still needs one of them gets it from `RaftPorts.compacted`, or gets a snapshot.
   */
  compact(index: LogIndex): void {
    this.#state.log.compactTo(index);
  }

  get id(): MemberId {
    return this.#state.id;
  }

  get term(): Term {
    return this.#state.term;
  }

  /** The member that this one voted for in the current term; 0 if it has not voted. */
  get vote(): MemberId {
    return this.#state.vote;
  }

  get role(): RoleName {
    return this.#state.role.name;
  }

  /** The leader of the current term, 0 when none is known. */
  get leader(): MemberId {
    return this.#state.leader;
  }

  /** On a follower: the ticks since the last append, heartbeat or snapshot from its leader. */
  get ticksSinceContact(): number {
    return this.#state.electionElapsedTicks;
  }

  /** The target of this leader's leadership transfer; 0 if none is in progress. */
  get transferee(): MemberId {
    const { role } = this.#state;
    return role.name === 'leader' ? role.transferee : NO_MEMBER;
  }

  /** The progress of `id`; undefined if this member is not the leader, or `id` is not a member. */
  progressOf(id: MemberId): MemberProgress | undefined {
    const { role } = this.#state;
    const progress = role.name === 'leader' ? role.progress.get(id) : undefined;
    if (progress === undefined) return undefined;
    const { match, next, state } = progress;
    return { match, next, state, isActive: progress.isActive || id === this.id };
  }

  /**
   * True from receiving a snapshot until it is installed. Meanwhile no entry may be applied, and
   * {@link confState} is already the snapshot's.
   */
  get isInstalling(): boolean {
    return this.#state.log.isInstalling;
  }

  get confState(): ConfState {
    return confStateOf(this.#state.configuration);
  }

  /** Whether this member is the only voter. */
  get isSoleVoter(): boolean {
    const { configuration, id } = this.#state;
    return configuration.voters.size === 1 && configuration.voters.has(id);
  }

  get commitIndex(): LogIndex {
    return this.#state.log.commit;
  }

  get appliedIndex(): LogIndex {
    return this.#state.log.applied;
  }

  get persistedIndex(): LogIndex {
    return this.#state.log.persisted;
  }

  /** The last compacted entry. */
  get base(): EntryId {
    return this.#state.log.base;
  }

  get firstIndex(): LogIndex {
    return this.#state.log.firstIndex;
  }

  get lastIndex(): LogIndex {
    return this.#state.log.lastIndex;
  }

  /** Whether the unapplied entries have reached `unappliedBytesMax`. A follower's caller enforces that. */
  get isLogFull(): boolean {
    return this.#state.log.unappliedBytes >= this.#state.options.unappliedBytesMax;
  }

  /** Whether this member may soon have to wait for its WAL before it applies further entries. */
  get isNearAheadLimit(): boolean {
    return this.#state.log.isNearAheadLimit;
  }

  /** Memory used by the log, in bytes. Call {@link compact} to bound it. */
  get logBytes(): number {
    return this.#state.log.bytes;
  }

  /**
   * The lowest index after which a responding follower will need all entries from memory: its
   * acknowledged index, or that of its snapshot in flight. Infinity if there is none.
   */
  get replicatedIndex(): LogIndex {
    const { role } = this.#state;
    let lowest = Infinity;
    if (role.name !== 'leader') return lowest;
    for (const { state, isActive, match, next } of role.progress.values()) {
      if (next < this.firstIndex || (state === 'probe' && !isActive)) continue;
      lowest = Math.min(lowest, state === 'replicate' ? match : next - 1);
    }
    return lowest;
  }

  /** The lowest index of any in-flight snapshot; Infinity if there is none. */
  get pendingSnapshotIndex(): LogIndex {
    const { role } = this.#state;
    let lowest = Infinity;
    if (role.name !== 'leader') return lowest;
    for (const { pendingSnapshotIndex } of role.progress.values())
      lowest = Math.min(lowest, pendingSnapshotIndex);
    return lowest;
  }

  /**
   * The lowest index to {@link compact} to so that at most `bytesMax` remain. It may not be applied
   * yet.
   */
  compactIndexToFit(bytesMax: number): LogIndex {
    return this.#state.log.compactIndexToFit(bytesMax);
  }

  /** Term of the entry at `index`; undefined if it is compacted or beyond the end of the log. */
  termOf(index: LogIndex): Term | undefined {
    return this.#state.log.term(index);
  }

  /** The entry at `index`; undefined if it is compacted or beyond the end of the log. */
  entryAt(index: LogIndex): Entry | undefined {
    return this.#state.log.at(index);
  }

  checkInvariants(): void {
    this.#state.checkInvariants();
  }
}

function checkBoot({ hardState, snapshot, entries, applied }: RaftBoot): void {
  let last = snapshot;
  for (const entry of entries) {
    const follows = entry.index === last.index + 1 && entry.term >= last.term;
    if (!follows) throw invalid(`entry ${entry.index} does not follow entry ${last.index}`);
    last = entry;
  }
  if (hardState.commit > last.index) {
    throw invalid(`commit index ${hardState.commit} is beyond the last entry ${last.index}`);
  }
  if (applied > last.index) {
    throw invalid(`applied index ${applied} is beyond the last entry ${last.index}`);
  }
  if (applied < snapshot.index) {
    throw invalid(`applied index ${applied} is before the snapshot at ${snapshot.index}`);
  }
}

function invalid(message: string): RaftError {
  return new RaftError('RAFT_BOOT_INVALID', message);
}
