/** Incoming messages: validation, term handling, and dispatch by type and role. */
import { type Message, MessageType } from '../pb/index.ts';
import {
  becomeFollower,
  handlePreVoteResponse,
  handleTimeoutNow,
  handleVoteRequest,
  handleVoteResponse,
  inLease,
  overridesLease,
} from './election.ts';
import { RaftError } from './errors.ts';
import { handleAppend, handleSnapshot } from './follower.ts';
import { handleHeartbeat } from './heartbeat.ts';
import { handleProposal } from './proposals.ts';
import type { RaftState } from './raft-state.ts';
import { handleReadIndex, handleReadIndexResponse } from './reads.ts';
import { handleAppendResponse, handleHeartbeatResponse } from './replication.ts';
import { type LeaderRole, NO_MEMBER } from './role.ts';
import { completeTransfer, handleTransferLeader } from './transfer.ts';

/**
 * Message types for which {@link isAcceptable} requires only a nonzero term. Types that it does not
 * list are local, and never valid on the wire.
 */
const TERM_ONLY_TYPES: ReadonlySet<MessageType> = new Set([
  MessageType.MsgAppResp,
  MessageType.MsgVote,
  MessageType.MsgVoteResp,
  MessageType.MsgPreVote,
  MessageType.MsgPreVoteResp,
  MessageType.MsgHeartbeat,
  MessageType.MsgHeartbeatResp,
  MessageType.MsgTransferLeader,
  MessageType.MsgTimeoutNow,
  MessageType.MsgReadIndexResp,
]);

/** Processes a message. A message that no correct member can have sent is ignored. */
export function step(state: RaftState, message: Message): void {
  if (!isAcceptable(state, message)) {
    ignore(state, message);
    return;
  }
  if (isClientRequest(message.type)) {
    if (message.type === MessageType.MsgProp) handleProposal(state, message);
    else handleReadIndex(state, message);
    return;
  }
  if (message.term < state.term) {
    handleStaleTerm(state, message);
    return;
  }
  if (message.term > state.term) {
    if (isVoteRequest(message.type) && inLease(state) && !overridesLease(state, message)) {
      ignore(state, message);
      return;
    }
    if (!isPreVote(message)) becomeFollower(state, message.term, NO_MEMBER);
  }
  if (isFromLeader(message.type)) follow(state, message);
  handle(state, message);
}

function ignore(state: RaftState, { from, term, type }: Message): void {
  state.ports.logger?.debug('ignored a raft message', { from, term, type });
}

/** Validates a message. The handlers trust whatever passes this check. */
function isAcceptable(state: RaftState, message: Message): boolean {
  const { entries, from, snapshot, term, to, type } = message;
  if (to !== state.id || from === NO_MEMBER) return false;
  // This member's own proposals and reads can come back, forwarded by a previous leader.
  if (from === state.id && !isClientRequest(type)) return false;
  switch (type) {
    case MessageType.MsgProp:
    case MessageType.MsgReadIndex:
      return entries.length > 0;
    case MessageType.MsgApp:
      return term > 0 && isConsecutive(message);
    case MessageType.MsgSnap:
      return snapshot !== undefined && snapshot.metadata.term > 0 && snapshot.metadata.term <= term;
    default:
      return TERM_ONLY_TYPES.has(type) && term > 0;
  }
}

/**
 * Whether an append's entries are contiguous after its index, with non-decreasing terms that do not
 * exceed the message's term.
 */
function isConsecutive(append: Message): boolean {
  let { index, logTerm: term } = append;
  for (const entry of append.entries) {
    index += 1;
    if (entry.index !== index || entry.term < term) return false;
    term = entry.term;
  }
  return term <= append.term;
}

function isClientRequest(type: MessageType): boolean {
  return type === MessageType.MsgProp || type === MessageType.MsgReadIndex;
}

function isVoteRequest(type: MessageType): boolean {
  return type === MessageType.MsgVote || type === MessageType.MsgPreVote;
}

function isFromLeader(type: MessageType): boolean {
  return (
    type === MessageType.MsgApp || type === MessageType.MsgHeartbeat || type === MessageType.MsgSnap
  );
}

/**
 * Whether the message carries a future term, as pre-vote requests and grants do. Such a term is not
 * adopted.
 */
function isPreVote({ reject, type }: Message): boolean {
  return type === MessageType.MsgPreVote || (type === MessageType.MsgPreVoteResp && !reject);
}

/**
 * Sends the current term to a stale leader or pre-candidate (§5.1), and drops other stale messages.
 * Without the response to the leader, a member that campaigned during a partition could never
 * rejoin: the others ignore its vote requests, and it ignores the leader's appends.
 */
function handleStaleTerm(state: RaftState, message: Message): void {
  const { from: to, type } = message;
  if (type === MessageType.MsgApp || type === MessageType.MsgHeartbeat) {
    state.send({ type: MessageType.MsgAppResp, to });
  } else if (type === MessageType.MsgPreVote) {
    state.send({ type: MessageType.MsgPreVoteResp, to, reject: true });
  }
}

/**
 * Accepts the sender as the leader of this term. A term has at most one leader (§5.2), so a second
 * one means that persisted votes were lost.
 */
function follow(state: RaftState, message: Message): void {
  const { from } = message;
  if (state.leader !== NO_MEMBER && state.leader !== from) {
    throw new RaftError(
      'RAFT_DIVERGED',
      `members ${from} and ${state.leader} both claim to be the leader of term ${state.term}`,
    );
  }
  if (state.role.name === 'follower' && state.role.leader === from) state.electionElapsedTicks = 0;
  else becomeFollower(state, state.term, from);
}

/** Handles a message of the current term. Responses meant for a previous role are dropped. */
function handle(state: RaftState, message: Message): void {
  switch (message.type) {
    case MessageType.MsgApp:
      handleAppend(state, message);
      break;
    case MessageType.MsgSnap:
      handleSnapshot(state, message);
      break;
    case MessageType.MsgHeartbeat:
      handleHeartbeat(state, message);
      break;
    case MessageType.MsgVote:
    case MessageType.MsgPreVote:
      handleVoteRequest(state, message);
      break;
    case MessageType.MsgVoteResp:
      handleVoteResponse(state, message);
      break;
    case MessageType.MsgTransferLeader:
      handleTransferLeader(state, message);
      break;
    default:
      handleByRole(state, message);
  }
}

function handleByRole(state: RaftState, message: Message): void {
  const { role } = state;
  switch (role.name) {
    case 'leader':
      handleAsLeader(state, role, message);
      break;
    case 'pre-candidate':
      if (message.type === MessageType.MsgPreVoteResp) handlePreVoteResponse(state, role, message);
      break;
    case 'candidate':
      break;
    case 'follower':
      if (message.type === MessageType.MsgTimeoutNow) handleTimeoutNow(state);
      if (message.type === MessageType.MsgReadIndexResp) handleReadIndexResponse(state, message);
  }
}

function handleAsLeader(state: RaftState, leader: LeaderRole, message: Message): void {
  if (message.type === MessageType.MsgAppResp) {
    const isUpdated = handleAppendResponse(state, leader, message);
    if (isUpdated) completeTransfer(state, leader, message.from);
  } else if (message.type === MessageType.MsgHeartbeatResp) {
    handleHeartbeatResponse(state, leader, message);
    // The transferee ignores MsgTimeoutNow until it has applied all configuration changes.
    completeTransfer(state, leader, message.from);
  }
}
