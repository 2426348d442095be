/** The leader's side of log replication and commit (Raft §5.3, §5.4.2). */

import type { LogIndex } from '../base/ids.ts';
import type { Message } from '../pb/index.ts';
import {
  announceCommit,
  broadcastCommit,
  mayHearLater,
  sendAppend,
  sendBacklog,
} from './appends.ts';
import { quorumIndex } from './quorum.ts';
import type { RaftState } from './raft-state.ts';
import { releaseConfirmedReads, releaseEarlyReads } from './reads.ts';
import type { LeaderRole } from './role.ts';

/**
 * Counts the leader itself for the entries that its WAL has synced, and for no others: a crash
 * could take back the rest after it was committed.
 */
export function countOwnLog(state: RaftState, leader: LeaderRole): void {
  leader.progress.get(state.id)?.accepted(state.log.persisted);
  if (advanceCommit(state, leader)) announceCommit(state, leader);
}

/**
 * Commits what a majority has, if that is an entry of this term: older ones only follow it, for
 * a later leader may still replace an old entry that is on a majority (§5.4.2). Returns whether
 * the commit index moved.
 */
export function advanceCommit(state: RaftState, leader: LeaderRole): boolean {
  const index = quorumIndex(state.configuration, leader.progress);
  if (index <= state.log.commit || index < leader.termStart) return false;
  state.log.commitTo(index);
  releaseEarlyReads(state, leader);
  return true;
}

/**
 * Takes in a member's answer to an append. Returns whether the member turned out to have more of
 * the log than was known.
 */
export function handleAppendResponse(
  state: RaftState,
  leader: LeaderRole,
  answer: Message,
): boolean {
  const progress = leader.progress.get(answer.from);
  if (progress === undefined || answer.index > state.log.lastIndex) return false;
  progress.isActive = true;
  if (answer.reject) {
    if (progress.rejected(answer.index, meetingPoint(state, answer))) {
      sendAppend(state, answer.from, progress);
    }
    return false;
  }
  if (!progress.accepted(answer.index)) return false;
  if (progress.match + 1 >= state.log.firstIndex) progress.snapshotNotNeeded();
  if (advanceCommit(state, leader)) announceCommit(state, leader);
  else if (!mayHearLater(state, progress)) broadcastCommit(state, answer.from, progress);
  sendBacklog(state, answer.from, progress);
  return true;
}

/** Highest index where the logs can agree, going by a refusal; skips whole terms (§5.3, end). */
function meetingPoint(state: RaftState, refusal: Message): LogIndex {
  if (refusal.logTerm === 0) return refusal.rejectHint;
  return state.log.conflictPoint(refusal.rejectHint, refusal.logTerm).index;
}

/**
 * Takes in a sign of life: what the member lacks is sent again, and its answer counts for pending
 * reads.
 */
export function handleHeartbeatResponse(
  state: RaftState,
  leader: LeaderRole,
  answer: Message,
): void {
  const progress = leader.progress.get(answer.from);
  if (progress === undefined) return;
  progress.isActive = true;
  progress.heartbeatAnswered();
  // A probe goes out even with nothing to send, to find out that the logs do meet.
  if (progress.match < state.log.lastIndex || progress.state === 'probe') {
    sendAppend(state, answer.from, progress);
  }
  const { context, from } = answer;
  if (context === undefined) return;
  leader.reads.acknowledge(from, context);
  releaseConfirmedReads(state, leader);
}
