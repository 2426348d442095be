/**
 * Linearizable reads without log entries: ReadIndex (Raft thesis §6.4, etcd's ReadOnlySafe).
 *
 * The read index is the leader's commit index when the request arrives. A new leader first waits
 * until it has committed an entry of its own term, because until then its commit index may lag
 * behind that of earlier leaders. `test/golden/raft/follower-read.txt` shows the messages.
 */

import { Entry, type Message, MessageType } from '../pb/index.ts';
import { maybeSendCommit } from './appends.ts';
import { requestConfirmation } from './heartbeat.ts';
import type { RaftState } from './raft-state.ts';
import type { PendingRead, ReadRequest } from './read-only-queue.ts';
import { type LeaderRole, NO_MEMBER } from './role.ts';
import { ownTermProof, provenFollower } from './term-proof.ts';

/** `pending`: a ReadState with the context comes later, or never if the leader changes. */
export type ReadOutcome = 'pending' | 'no-leader' | 'too-many-reads';

/** Requests a read index for this member. */
export function requestRead(state: RaftState, context: Uint8Array): ReadOutcome {
  const { id: from, role } = state;
  if (role.name === 'leader')
    return acceptRead(state, role, { context, from, confirmedBy: NO_MEMBER });
  const entries = [Entry.create({ data: context })];
  return forwardRead(state, { from, entries, logTerm: ownTermProof(state)?.term ?? 0 });
}

/**
 * Handles MsgReadIndex from a peer, or relays it to the leader. If it is dropped, the requester
 * retries.
 */
export function handleReadIndex(state: RaftState, { entries, from, logTerm }: Message): void {
  const context = entries[0]?.data;
  if (context === undefined) return;
  if (state.role.name === 'leader') {
    const confirmedBy = provenFollower(state, { from, term: logTerm });
    acceptRead(state, state.role, { context, from, confirmedBy });
  } else {
    forwardRead(state, { from, entries, logTerm: 0 });
  }
}

/**
 * `logTerm` is the term of the requester's `TermProof`, or 0. etcd's raft does not allow `term` in a
 * MsgReadIndex, and ignores `logTerm`. A relay sends 0: its own term proves nothing about `from`.
 */
function forwardRead(
  state: RaftState,
  request: Pick<Message, 'from' | 'entries' | 'logTerm'>,
): ReadOutcome {
  if (state.leader === NO_MEMBER) return 'no-leader';
  state.forward({ type: MessageType.MsgReadIndex, to: state.leader, ...request });
  return 'pending';
}

function acceptRead(state: RaftState, leader: LeaderRole, request: ReadRequest): ReadOutcome {
  if (leader.reads.size + leader.earlyReads.length >= state.options.pendingReadsMax) {
    return 'too-many-reads';
  }
  if (state.log.commit < leader.termStart) leader.earlyReads.push(request);
  else startReads(state, leader, [request]);
  return 'pending';
}

/**
 * Called when the commit index advances. Starts the reads that waited for the term's first commit.
 */
export function releaseEarlyReads(state: RaftState, leader: LeaderRole): void {
  startReads(state, leader, leader.earlyReads.splice(0));
}

/** Reads that start together share one round of heartbeats, if they need any. */
function startReads(state: RaftState, leader: LeaderRole, requests: readonly ReadRequest[]): void {
  const [first] = requests.map((request) => leader.reads.add(request, state.log.commit));
  if (first === undefined) return;
  releaseConfirmedReads(state, leader);
  if (leader.reads.hasPendingFrom(first)) requestConfirmation(state, leader);
}

/**
 * Responds to the reads that a quorum has confirmed. To be called after a heartbeat response, and
 * whenever the quorum may be complete without one: the leader is the only voter, or voters changed.
 */
export function releaseConfirmedReads(state: RaftState, leader: LeaderRole): void {
  for (const read of leader.reads.takeConfirmed(state.configuration)) {
    respondToRead(state, leader, read);
  }
}

function respondToRead(state: RaftState, leader: LeaderRole, read: PendingRead): void {
  const { context, from, index } = read;
  if (from === state.id) {
    state.readStates.push({ index, context });
    return;
  }
  // The follower serves the read after applying `index`, so it must learn that `index` is
  // committed.
  const progress = leader.progress.get(from);
  if (progress !== undefined) maybeSendCommit(state, from, progress);
  const entries = [Entry.create({ data: context })];
  state.send({ type: MessageType.MsgReadIndexResp, to: from, index, entries });
}

/** Handles the leader's response to a ReadIndex request that this member forwarded. */
export function handleReadIndexResponse(state: RaftState, response: Message): void {
  const context = response.entries[0]?.data;
  if (context !== undefined) state.readStates.push({ index: response.index, context });
}
