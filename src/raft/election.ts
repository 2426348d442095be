/**
 * Terms, votes and changes of role: who leads, and for how long (Raft §5.1, §5.2, §5.4.1;
 * pre-votes: thesis §9.6; CheckQuorum: §6.2).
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
import { type CandidateRole, type LeaderRole, NO_MEMBER, type PreCandidateRole } from './role.ts';

/** Context of a vote request whose sender was told by the leader to stand. */
const CAMPAIGN_TRANSFER: Uint8Array = utf8Bytes('CampaignTransfer');

/** Follows `leader`, or nobody yet, in `term`; the vote of the current term stays. */
export function becomeFollower(state: RaftState, term: Term, leader: MemberId): void {
  assert(term >= state.term, 'terms never go back');
  const isNews = term > state.term || state.role.name !== 'follower';
  if (term > state.term) {
    state.term = term;
    state.vote = NO_MEMBER;
  }
  // A follower that only learns of a newer term keeps its clock: a candidate that cannot win would
  // else hold back, time and again, the one that can (§5.2 resets it for leaders and granted
  // votes).
  if (state.role.name !== 'follower' || leader !== NO_MEMBER) state.drawElectionTimeout();
  state.role = { name: 'follower', leader };
  if (isNews) tell(state, 'became follower');
}

/** Logs what this member is now, in the words of etcd, which rules search for. */
function tell(state: RaftState, what: string): void {
  state.ports.logger?.info(`${state.id.toString(16)} ${what} at term ${state.term}`);
}

/**
 * One tick of time: a follower that hears of no leader stands for election, a leader sends
 * heartbeats.
 */
export function tick(state: RaftState): void {
  if (state.role.name === 'leader') {
    tickLeader(state, state.role);
    return;
  }
  state.electionElapsedTicks += 1;
  if (state.electionElapsedTicks >= state.electionTimeoutTicks) campaign(state);
}

/** Sends heartbeats in time, and makes sure that the leader still leads. */
function tickLeader(state: RaftState, leader: LeaderRole): void {
  state.electionElapsedTicks += 1;
  state.heartbeatElapsedTicks += 1;
  if (state.electionElapsedTicks >= state.options.electionTicks) {
    state.electionElapsedTicks = 0;
    if (!mayLeadOn(state, leader)) {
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
 * Whether the leader may lead for another election timeout. One that is no voter any more had until
 * now to tell the others so; one that heard of no quorum since the last check may have been
 * replaced (CheckQuorum, thesis §6.2).
 */
function mayLeadOn(state: RaftState, leader: LeaderRole): boolean {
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
 * Starts an election, by a pre-vote if that is what the options say, unless this member leads or
 * may not stand. Returns whether it did.
 */
export function campaign(state: RaftState): boolean {
  if (!mayStand(state)) return false;
  tell(state, 'is starting a new election');
  if (state.options.preVote) startPreVote(state);
  else startElection(state, undefined);
  return true;
}

/**
 * Stands at once, as the leader has asked: no pre-vote, for the leader's own word says that this
 * is no disturbance, and others vote although they know of a leader (thesis §3.10).
 */
export function handleTimeoutNow(state: RaftState): void {
  if (!mayStand(state)) return;
  tell(state, 'is starting a new election');
  startElection(state, CAMPAIGN_TRANSFER);
}

/**
 * Whether this member may campaign. It must be a voter of its configuration. It must have applied
 * every committed configuration change, or it would count votes against an outdated quorum, and
 * must not be installing a snapshot.
 */
function mayStand(state: RaftState): boolean {
  if (state.role.name === 'leader' || !state.isVoter) return false;
  return !state.log.isInstalling && !state.log.hasUnappliedConfChange;
}

function startPreVote(state: RaftState): void {
  const votes = new Map([[state.id, true]]);
  if (voteResult(state.configuration, votes) === 'won') {
    startElection(state, undefined);
    return;
  }
  state.role = { name: 'pre-candidate', votes };
  state.drawElectionTimeout();
  tell(state, 'became pre-candidate');
  askForVotes(state, { type: MessageType.MsgPreVote, term: state.term + 1 });
}

function startElection(state: RaftState, context: Uint8Array | undefined): void {
  state.term += 1;
  state.vote = state.id;
  state.role = { name: 'candidate', votes: new Map() };
  state.drawElectionTimeout();
  tell(state, 'became candidate');
  askForVotes(state, { type: MessageType.MsgVote, term: state.term, context });
}

function askForVotes(
  state: RaftState,
  request: Pick<Message, 'type' | 'term'> & Partial<Message>,
): void {
  const { index, term: logTerm } = state.log.last;
  for (const to of votersOf(state.configuration)) {
    if (to !== state.id) state.send({ ...request, to, index, logTerm });
  }
}

/** A candidate's own vote counts like any other: once it is on disk. */
export function countOwnVote(state: RaftState, candidate: CandidateRole): void {
  if (state.durable.term === state.term) countVote(state, candidate, state.id, true);
}

export function handleVoteResponse(
  state: RaftState,
  candidate: CandidateRole,
  answer: Message,
): void {
  countVote(state, candidate, answer.from, !answer.reject);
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
 * Counts an answer to a pre-vote. A grant names the term it was asked for, a refusal the one that
 * its sender is in.
 */
export function handlePreVoteResponse(
  state: RaftState,
  candidate: PreCandidateRole,
  answer: Message,
): void {
  const { from, reject, term } = answer;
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
  progress.get(id)?.accepted(log.persisted);
  const leader: LeaderRole = {
    name: 'leader',
    progress,
    termStart: lastIndex + 1,
    // An earlier leader's change may be anywhere in the log.
    pendingConfChange: lastIndex,
    waitingChanges: [],
    transferee: NO_MEMBER,
    reads: new ReadOnlyQueue(id),
    earlyReads: [],
  };
  state.role = leader;
  state.electionElapsedTicks = 0;
  state.heartbeatElapsedTicks = 0;
  tell(state, 'became leader');
  // An empty entry, so that there is one of this term to commit by counting (§5.4.2, §8).
  log.push({ type: EntryType.EntryNormal, term, index: lastIndex + 1, data: undefined });
  broadcastAppend(state, leader);
}

/**
 * Whether a request of a newer term must be ignored, for a leader is alive and has not asked for
 * it: members that were removed, or cut off for a while, cannot depose it (thesis §4.2.3).
 */
export function isDisturbance(state: RaftState, request: Message): boolean {
  if (!state.options.checkQuorum || !state.isLeaderAlive) return false;
  return request.context === undefined || !equalBytes(request.context, CAMPAIGN_TRANSFER);
}

/**
 * Answers a request for a vote: one vote per term, first come, first served, for a log that has all
 * this one has (§5.4.1). Pre-votes are not kept: any number of members may hear that they would be
 * elected.
 */
export function handleVoteRequest(state: RaftState, request: Message): void {
  const { from: to, index, logTerm, term } = request;
  const isPreVote = request.type === MessageType.MsgPreVote;
  const isFree =
    state.vote === to ||
    (state.vote === NO_MEMBER && state.leader === NO_MEMBER) ||
    (isPreVote && term > state.term);
  const isGranted = isFree && state.log.isCoveredBy({ index, term: logTerm });
  if (isGranted && !isPreVote) {
    state.vote = to;
    state.electionElapsedTicks = 0;
  }
  const type = isPreVote ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp;
  state.send({ type, to, term: isGranted ? term : state.term, reject: !isGranted });
}
