/**
 * Leader election: terms, votes and role transitions (Raft §5.1, §5.2, §5.4.1; PreVote: thesis
 * §9.6; CheckQuorum: thesis §6.2). `test/golden/raft/election.txt` shows the messages.
 */

import { assert } from '../base/assert.ts';
import { equalBytes } from '../base/bytes.ts';
import type { MemberId, Term } from '../base/ids.ts';
import { utf8Bytes } from '../base/utf8.ts';
import { EntryType, type Message, MessageType } from '../pb/index.ts';
import { broadcastAppend } from './appends.ts';
import { membersOf, votersOf } from './configuration.ts';
import { broadcastHeartbeat } from './heartbeat.ts';
import { Progress } from './progress.ts';
import { isQuorum, voteResult } from './quorum.ts';
import type { RaftState } from './raft-state.ts';
import { ReadOnlyQueue } from './read-only-queue.ts';
import {
  type CandidateRole,
  type LeaderRole,
  NO_MEMBER,
  type PreCandidateRole,
  type Role,
} from './role.ts';

/** Context of a vote request that results from a leadership transfer. */
const CAMPAIGN_TRANSFER: Uint8Array = utf8Bytes('CampaignTransfer');

/**
 * Becomes a follower in `term`; `leader` may be NO_MEMBER. The vote is kept if the term is
 * unchanged.
 */
export function becomeFollower(state: RaftState, term: Term, leader: MemberId): void {
  assert(term >= state.term, 'the term must not decrease');
  const isTransition = term > state.term || state.role.name !== 'follower';
  if (term > state.term) enterTerm(state, term, NO_MEMBER);
  // A follower that only sees a higher term keeps its election timer. Otherwise a candidate that
  // cannot win could repeatedly delay one that can (§5.2 resets the timer only for messages from
  // the leader and for granted votes).
  if (state.role.name !== 'follower' || leader !== NO_MEMBER)
    state.resetRandomizedElectionTimeout();
  state.role = { name: 'follower', leader };
  if (leader !== NO_MEMBER) state.hasBlockedCandidate = false;
  if (isTransition) logTransition(state, 'became follower');
}

function enterTerm(state: RaftState, term: Term, vote: MemberId): void {
  state.term = term;
  state.vote = vote;
  state.hasForgottenLeader = false;
  state.hasWithdrawn = false;
}

/** Logs a role transition in etcd's exact wording, which log alerting rules match. */
function logTransition(state: RaftState, what: string): void {
  state.ports.logger?.info(`${state.id.toString(16)} ${what} at term ${state.term}`);
}

/**
 * Advances the logical clock: a non-leader campaigns after its election timeout, and a leader sends
 * heartbeats.
 */
export function tick(state: RaftState): void {
  if (state.role.name === 'leader') {
    tickLeader(state, state.role);
    return;
  }
  // Otherwise a disk that is slower than the timeout would abandon each vote before it is sent.
  if (state.leader === NO_MEMBER && !state.isVoteDurable) return;
  state.electionElapsedTicks += 1;
  if (state.electionElapsedTicks >= state.electionTimeoutTicks) campaign(state);
}

/**
 * Sends heartbeats when they are due, and checks once per election timeout whether to step down.
 */
function tickLeader(state: RaftState, leader: LeaderRole): void {
  state.electionElapsedTicks += 1;
  state.heartbeatElapsedTicks += 1;
  if (state.electionElapsedTicks >= state.options.electionTicks) {
    state.electionElapsedTicks = 0;
    if (!checkLeadership(state, leader)) {
      const why = state.isVoter ? 'quorum is not active' : 'it is no longer a voting member';
      state.ports.logger?.warn(`${state.id.toString(16)} stepped down to follower since ${why}`);
      becomeFollower(state, state.term, NO_MEMBER);
      return;
    }
    // The target of a leadership transfer has not become leader within an election timeout.
    leader.transferee = NO_MEMBER;
  }
  if (state.heartbeatElapsedTicks < state.options.heartbeatTicks) return;
  state.heartbeatElapsedTicks = 0;
  broadcastHeartbeat(state, leader);
}

/**
 * Whether the leader may continue for another election timeout. A leader that was removed or
 * demoted steps down here, having had time to announce that the change is committed. So does a
 * leader without an active quorum since the last check, since it may have been replaced
 * (CheckQuorum, thesis §6.2). Resets the followers' `isActive` flags.
 */
function checkLeadership(state: RaftState, leader: LeaderRole): boolean {
  if (!state.isVoter) return false;
  if (!state.options.checkQuorum) return true;
  const active = new Set<MemberId>();
  for (const [id, progress] of leader.progress) {
    if (progress.isActive || id === state.id) active.add(id);
    progress.isActive = false;
  }
  return isQuorum(state.configuration, active);
}

/**
 * Starts an election, with a pre-vote first if PreVote is enabled. Returns false, and does nothing,
 * if this member is not {@link promotable}, or avoids leadership and is not needed.
 */
export function campaign(state: RaftState): boolean {
  const isNeeded = state.hasBlockedCandidate || state.configuration.voters.size === 1;
  if (!promotable(state) || (state.avoidsLeadership && !isNeeded)) return false;
  logTransition(state, 'is starting a new election');
  if (state.options.preVote) startPreVote(state);
  else startElection(state, undefined);
  return true;
}

/** Ends the leader lease early. Without PreVote, one follower could then depose a live leader. */
export function forgetLeader(state: RaftState, isRemoved: boolean): boolean {
  if (state.role.name !== 'follower' || !state.isVoter) return false;
  if (!state.options.preVote && !isRemoved) return false;
  state.role.leader = NO_MEMBER;
  state.hasForgottenLeader = true;
  state.hasWithdrawn = false;
  return true;
}

/**
 * Handles MsgTimeoutNow: campaigns immediately for a leadership transfer. It skips the pre-vote,
 * and its vote requests override the voters' leader lease (thesis §3.10).
 */
export function handleTimeoutNow(state: RaftState): void {
  if (!promotable(state) || state.avoidsLeadership) return;
  logTransition(state, 'is starting a new election');
  startElection(state, CAMPAIGN_TRANSFER);
}

/**
 * Whether this member may campaign. It must be a voter, not already the leader, and not installing
 * a snapshot. It must also have applied every committed configuration change, or it would count
 * votes against an outdated quorum.
 */
function promotable(state: RaftState): boolean {
  if (state.role.name === 'leader' || !state.isVoter) return false;
  return !state.log.isInstalling && !state.log.hasUnappliedConfChange;
}

/**
 * Asks for votes without raising the term. A member that is cut off would otherwise raise it at
 * every timeout, and depose a healthy leader on its return.
 */
function startPreVote(state: RaftState): void {
  const votes = new Map([[state.id, true]]);
  if (voteResult(state.configuration, votes) === 'won') {
    startElection(state, undefined);
    return;
  }
  state.role = { name: 'pre-candidate', votes, candidacy: candidacyOf(state.role) };
  state.resetRandomizedElectionTimeout();
  logTransition(state, 'became pre-candidate');
  requestVotes(state, { type: MessageType.MsgPreVote, term: state.term + 1 });
}

function candidacyOf(role: Role): CandidateRole | undefined {
  if (role.name === 'pre-candidate') return role.candidacy;
  return role.name === 'candidate' ? role : undefined;
}

function startElection(state: RaftState, context: Uint8Array | undefined): void {
  enterTerm(state, state.term + 1, state.id);
  state.role = { name: 'candidate', votes: new Map() };
  state.resetRandomizedElectionTimeout();
  logTransition(state, 'became candidate');
  requestVotes(state, { type: MessageType.MsgVote, term: state.term, context });
}

function requestVotes(
  state: RaftState,
  request: Pick<Message, 'type' | 'term'> & Partial<Message>,
): void {
  const { index, term: logTerm } = state.log.last;
  for (const to of votersOf(state.configuration)) {
    if (to !== state.id) state.send({ ...request, to, index, logTerm });
  }
}

/**
 * Counts a candidate's vote for itself, once that vote is persisted. After a crash, it could
 * otherwise vote for another member in a term that it has already won.
 */
export function countOwnVote(state: RaftState, candidate: CandidateRole): void {
  if (state.durable.term === state.term) countVote(state, candidate, state.id, true);
}

export function handleVoteResponse(state: RaftState, response: Message): void {
  const candidate = candidacyOf(state.role);
  if (candidate !== undefined) countVote(state, candidate, response.from, !response.reject);
}

function countVote(
  state: RaftState,
  candidate: CandidateRole,
  from: MemberId,
  granted: boolean,
): void {
  if (!candidate.votes.has(from)) candidate.votes.set(from, granted);
  switch (voteResult(state.configuration, candidate.votes)) {
    case 'won':
      // A majority can respond before our own vote is synced. It must be durable before we lead.
      if (state.durable.term === state.term) becomeLeader(state);
      break;
    case 'lost':
      becomeFollower(state, state.term, NO_MEMBER);
      break;
    case 'pending':
  }
}

/**
 * Counts a pre-vote response. A grant carries the requested term, a rejection its sender's current
 * term. Any other term belongs to an earlier attempt, and says nothing about this one.
 */
export function handlePreVoteResponse(
  state: RaftState,
  candidate: PreCandidateRole,
  response: Message,
): void {
  const { from, reject, term } = response;
  if (term !== (reject ? state.term : state.term + 1)) return;
  if (!candidate.votes.has(from)) candidate.votes.set(from, !reject);
  switch (voteResult(state.configuration, candidate.votes)) {
    case 'won':
      startElection(state, undefined);
      break;
    case 'lost':
      becomeFollower(state, state.term, NO_MEMBER);
      break;
    case 'pending':
  }
}

function becomeLeader(state: RaftState): void {
  const { configuration, id, log, term } = state;
  const lastIndex = log.lastIndex;
  const progress = new Map<MemberId, Progress>();
  for (const member of membersOf(configuration)) {
    progress.set(member, new Progress({ match: 0, next: lastIndex + 1 }, state.inflightLimits));
  }
  progress.get(id)?.maybeUpdate(log.persisted);
  const leader: LeaderRole = {
    name: 'leader',
    progress,
    termStart: lastIndex + 1,
    // Conservatively assume that the log contains an unapplied change of an earlier leader.
    pendingConfChange: lastIndex,
    queuedConfChanges: [],
    transferee: NO_MEMBER,
    reads: new ReadOnlyQueue(id),
    earlyReads: [],
  };
  state.role = leader;
  state.hasBlockedCandidate = false;
  state.electionElapsedTicks = 0;
  state.heartbeatElapsedTicks = 0;
  logTransition(state, 'became leader');
  // Append a no-op entry: only an entry of this term can be committed by counting replicas (§5.4.2,
  // §8).
  log.push({ type: EntryType.EntryNormal, term, index: lastIndex + 1, data: undefined });
  broadcastAppend(state, leader);
}

/**
 * Whether the leader lease holds: CheckQuorum is on, and a leader was active within the minimum
 * election timeout. Vote requests with a higher term are then ignored, so that removed or
 * partitioned members cannot disrupt the leader (thesis §4.2.3).
 */
export function inLease(state: RaftState): boolean {
  return state.options.checkQuorum && state.isLeaderAlive;
}

/**
 * Whether a vote request overrides the lease. A leadership transfer's does. So does any after this
 * member forgot its leader: the candidate's term will depose that leader although it is back, and
 * nobody could be elected until the lease ran out.
 */
export function overridesLease(state: RaftState, request: Message): boolean {
  if (request.type === MessageType.MsgVote && state.hasForgottenLeader) return true;
  return request.context !== undefined && equalBytes(request.context, CAMPAIGN_TRANSFER);
}

/**
 * Responds to a vote or pre-vote request. A member grants one vote per term, first come, first
 * served, and only to a candidate whose log is at least as up-to-date as its own (§5.4.1).
 * Pre-votes are not recorded, so several candidates may get one.
 */
export function handleVoteRequest(state: RaftState, request: Message): void {
  const { from: to, index, logTerm, term } = request;
  const isPreVote = request.type === MessageType.MsgPreVote;
  const canVote =
    state.vote === to ||
    (state.vote === NO_MEMBER && state.leader === NO_MEMBER) ||
    (isPreVote && term > state.term);
  const isUpToDate = state.log.isUpToDate({ index, term: logTerm });
  if (!isUpToDate) state.hasBlockedCandidate = true;
  const isGranted = canVote && isUpToDate;
  if (isGranted && !isPreVote) {
    state.vote = to;
    state.electionElapsedTicks = 0;
  }
  if (isGranted && isPreVote && to < state.id) withdraw(state);
  const type = isPreVote ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp;
  state.send({ type, to, term: isGranted ? term : state.term, reject: !isGranted });
}

/** Two pre-candidates whose requests cross would grant each other's, and then split the vote. */
function withdraw(state: RaftState): void {
  state.hasWithdrawn = true;
  if (state.role.name === 'pre-candidate') becomeFollower(state, state.term, NO_MEMBER);
}
