/**
 * The raft state of one member, as plain data with its invariants. The other files of this module
 * (step, election, replication, follower, ...) are functions that operate on it.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex, MemberId, Term } from '../base/ids.ts';
import { Message, MessageType, type Snapshot } from '../pb/index.ts';
import { type Configuration, isVoter, membersOf } from './configuration.ts';
import type { InflightLimits } from './inflight-window.ts';
import type { RaftOptions, RaftPorts } from './options.ts';
import type { RaftLog } from './raft-log.ts';
import type { ReadState } from './read-only-queue.ts';
import { type LeaderRole, NO_MEMBER, QUEUED_CONF_CHANGES_MAX, type Role } from './role.ts';

/** A term and the vote cast in it. Both must be persisted before they are revealed to a peer. */
export interface TermAndVote {
  readonly term: Term;
  readonly vote: MemberId;
}

export class RaftState {
  readonly options: RaftOptions;
  readonly ports: RaftPorts;
  readonly id: MemberId;
  readonly log: RaftLog;
  readonly inflightLimits: InflightLimits;
  configuration: Configuration;
  term: Term;
  /** The member that this one voted for in `term`. */
  vote: MemberId;
  /** The latest term and vote known to be persisted. */
  durable: TermAndVote;
  role: Role = { name: 'follower', leader: NO_MEMBER };
  /**
   * Ticks since the last message from the leader, granted vote or campaign. On a leader: ticks
   * since the last quorum check.
   */
  electionElapsedTicks = 0;
  heartbeatElapsedTicks = 0;
  /** Whether this member has forgotten the leader of `term`, even if it has followed it since. */
  hasForgottenLeader = false;
  hasWithdrawn = false;
  /** The latest MsgAppResp that accepted entries. It may still wait for the WAL. */
  acknowledged: { readonly term: number; readonly index: number } = { term: 0, index: 0 };
  /** See {@link Raft.avoidLeadership}. */
  avoidsLeadership = false;
  /** Whether it has rejected a candidate for a shorter log since it last knew a leader. */
  hasBlockedCandidate = false;
  electionTimeoutTicks: number;
  messages: Message[] = [];
  messagesAfterPersist: Message[] = [];
  readStates: ReadState[] = [];
  /**
   * The snapshot that the log was reset to, until a Ready returns it. See {@link
   * RaftLog.isInstalling}.
   */
  snapshot: Snapshot | undefined;
  /** Whether, at the last tick, the WAL had not synced what it was due at the tick before. */
  isWalLate = false;
  #dueIndex: LogIndex = 0;
  #dueTerm: Term = 0;

  constructor(
    options: RaftOptions,
    ports: RaftPorts,
    recovered: { log: RaftLog; configuration: Configuration; term: Term; durable: TermAndVote },
  ) {
    assert(options.id !== NO_MEMBER, 'the member ID must not be 0');
    assert(options.heartbeatTicks >= 1, 'heartbeatTicks >= 1');
    assert(options.electionTicks > options.heartbeatTicks, 'electionTicks > heartbeatTicks');
    this.options = options;
    this.ports = ports;
    this.id = options.id;
    this.log = recovered.log;
    const { inflightMessagesMax: messagesMax, inflightBytesMax: bytesMax } = options;
    this.inflightLimits = { messagesMax, bytesMax };
    this.configuration = recovered.configuration;
    this.term = recovered.term;
    this.durable = recovered.durable;
    this.vote = recovered.term === recovered.durable.term ? recovered.durable.vote : NO_MEMBER;
    this.electionTimeoutTicks = options.electionTicks;
    this.resetRandomizedElectionTimeout();
  }

  /** The leader of this term as far as this member knows, or {@link NO_MEMBER}. */
  get leader(): MemberId {
    switch (this.role.name) {
      case 'follower':
        return this.role.leader;
      case 'pre-candidate':
      case 'candidate':
        return NO_MEMBER;
      case 'leader':
        return this.id;
    }
  }

  get isVoter(): boolean {
    return isVoter(this.configuration, this.id);
  }

  get isVoteDurable(): boolean {
    return this.durable.term === this.term && this.durable.vote === this.vote;
  }

  /** Whether a leader is known, and was active within the minimum election timeout. */
  get isLeaderAlive(): boolean {
    return this.leader !== NO_MEMBER && this.electionElapsedTicks < this.options.electionTicks;
  }

  /** Updates {@link isWalLate}. To be called at each tick. */
  checkWal(): void {
    const { log, durable, options } = this;
    const isLate =
      log.persisted < Math.min(this.#dueIndex, log.lastIndex) || durable.term < this.#dueTerm;
    this.isWalLate = isLate && options.aheadBytesMax > 0;
    this.#dueIndex = log.lastIndex;
    this.#dueTerm = this.term;
  }

  /** Restarts the election timer with a new random timeout, which makes split votes rare (§5.2). */
  resetRandomizedElectionTimeout(): void {
    const { electionTicks } = this.options;
    this.electionElapsedTicks = 0;
    this.electionTimeoutTicks = electionTicks + this.ports.random.below(electionTicks);
  }

  /**
   * Queues a message from this member, in the current term unless it specifies one (as pre-votes
   * do).
   *
   * Responses to votes, pre-votes and appends report state that must survive a crash, so they are
   * sent only after persisting. MsgVote also waits: a crash could lose the term and log that it
   * describes, while the votes that it won would stay valid. MsgPreVote is sent at once, because
   * pre-votes have no lasting effect.
   */
  send(message: Partial<Message> & { type: MessageType; to: MemberId }): void {
    assert(message.to !== this.id, 'a member must not send a message to itself');
    const full = Message.create(message);
    full.term = message.term ?? this.term;
    full.from = this.id;
    switch (message.type) {
      case MessageType.MsgVote:
      case MessageType.MsgVoteResp:
      case MessageType.MsgPreVoteResp:
      case MessageType.MsgAppResp:
        this.messagesAfterPersist.push(full);
        break;
      default:
        this.messages.push(full);
    }
  }

  /** Queues a MsgAppResp that vouches for nothing unpersisted, and so need not wait (RAFT-I15). */
  respondEarly(response: Partial<Message> & { to: MemberId }): void {
    const { id: from, term } = this;
    this.messages.push(Message.create({ ...response, type: MessageType.MsgAppResp, from, term }));
  }

  /**
   * Queues a request to the leader on behalf of `message.from`. It gets no term unless it has one.
   */
  forward(message: Partial<Message> & { type: MessageType; to: MemberId; from: MemberId }): void {
    assert(message.to !== this.id, 'a member must not send a message to itself');
    this.messages.push(Message.create(message));
  }

  checkInvariants(): void {
    const { durable, log, role } = this;
    log.checkInvariants();
    assert(durable.term <= this.term, 'durable.term <= term');
    assert(log.last.term <= this.term, 'last.term <= term');
    assert(
      durable.term < this.term || durable.vote === NO_MEMBER || durable.vote === this.vote,
      'a persisted vote must not change within its term',
    );
    assert(this.electionTimeoutTicks >= this.options.electionTicks, 'electionTicks <= timeout');
    assert(this.electionTimeoutTicks < 2 * this.options.electionTicks, 'timeout < 2 electionTicks');
    assert(
      this.snapshot === undefined || log.isInstalling,
      'a snapshot that waits for a Ready must not be installed yet',
    );
    assert(
      !log.isInstalling || role.name === 'follower',
      'a member that installs a snapshot must be a follower',
    );
    if (role.name === 'candidate')
      assert(this.vote === this.id, 'a candidate must have voted for itself');
    if (role.name === 'leader') this.#checkLeader(role);
  }

  #checkLeader(role: LeaderRole): void {
    const { configuration, durable, log } = this;
    assert(durable.term === this.term, "a leader's term must be persisted");
    assert(durable.vote === this.id, "a leader's vote for itself must be persisted");
    assert(role.termStart <= log.lastIndex, 'termStart <= last');
    assert(
      role.earlyReads.length === 0 || log.commit < role.termStart,
      'early reads must be released at the first commit of the term',
    );
    role.reads.checkInvariants();
    assert(
      role.queuedConfChanges.length <= QUEUED_CONF_CHANGES_MAX,
      'queued configuration changes must not exceed QUEUED_CONF_CHANGES_MAX',
    );
    const members = membersOf(configuration);
    assert(role.progress.size === members.size, 'there must be one Progress for each member');
    for (const [id, progress] of role.progress) {
      assert(members.has(id), 'each Progress must belong to a member');
      progress.checkInvariants();
      assert(progress.match <= log.lastIndex, 'match <= last');
      assert(progress.next <= log.lastIndex + 1, 'next <= last + 1');
    }
    const own = role.progress.get(this.id);
    assert(
      (own?.match ?? 0) <= log.persisted,
      "a leader's own match index must not exceed its persisted index",
    );
  }
}
