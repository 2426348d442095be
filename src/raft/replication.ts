/** The leader's side of log replication and commit (Raft §5.3, §5.4.2). */

import type { LogIndex } from '../base/ids.ts';
import type { Message } from '../pb/index.ts';
import { broadcastAppend, maybeSendCommit, sendAppend, sendBacklog } from './appends.ts';
import { quorumIndex } from './quorum.ts';
import type { RaftState } from './raft-state.ts';
import { releaseConfirmedReads, releaseEarlyReads } from './reads.ts';
import type { LeaderRole } from './role.ts';

/**
 * Advances the leader's own match index, but only over entries that its WAL has synced. Otherwise a
 * crash could lose an entry that was committed with the leader's acknowledgement.
 */
export function acknowledgeOwnLog(state: RaftState, leader: LeaderRole): void {
  leader.progress.get(state.id)?.maybeUpdate(state.log.persisted);
  if (advanceCommit(state, leader)) broadcastAppend(state, leader);
}

/**
 * Commits the highest index that a quorum has persisted, if that entry is from the current term.
 * Older entries are committed only indirectly, because a later leader may still overwrite one that
 * is on a majority (§5.4.2). Returns whether the commit index advanced.
 */
export function advanceCommit(state: RaftState, leader: LeaderRole): boolean {
  const index = quorumIndex(state.configuration, leader.progress);
  if (index <= state.log.commit || index < leader.termStart) return false;
  state.log.commitTo(index);
  releaseEarlyReads(state, leader);
  return true;
}

/**
 * Handles MsgAppResp. Returns whether it was an acknowledgement that updated the follower's
 * progress.
 */
export function handleAppendResponse(
  state: RaftState,
  leader: LeaderRole,
  response: Message,
): boolean {
  const progress = leader.progress.get(response.from);
  if (progress === undefined || response.index > state.log.lastIndex) return false;
  progress.isActive = true;
  if (response.reject) {
    if (progress.maybeDecrTo(response.index, nextProbeIndex(state, response))) {
      sendAppend(state, response.from, progress);
    }
    return false;
  }
  const isReceipt = response.rejectHint > 0 && response.rejectHint <= state.log.lastIndex;
  if (isReceipt) progress.received(response.rejectHint);
  const isUpdated = progress.maybeUpdate(response.index);
  if (!isUpdated && !isReceipt) return false;
  if (isUpdated && progress.match + 1 >= state.log.firstIndex) progress.abortSnapshot();
  if (advanceCommit(state, leader)) broadcastAppend(state, leader);
  else maybeSendCommit(state, response.from, progress);
  sendBacklog(state, response.from, progress);
  return isUpdated;
}

/**
 * The highest index at which the logs can match, given a rejection's hint. Skips whole terms (end
 * of §5.3).
 */
function nextProbeIndex(state: RaftState, rejection: Message): LogIndex {
  if (rejection.logTerm === 0) return rejection.rejectHint;
  const { from, rejectHint, logTerm: term } = rejection;
  const { index, term: found } = state.log.findConflictByTerm(rejectHint, term);
  if (found !== 0) return index;
  return state.ports.compacted?.findConflictByTerm(from, { index, term }) ?? index;
}

/**
 * Handles MsgHeartbeatResp: resumes appends to a lagging follower, and counts the response towards
 * pending reads.
 */
export function handleHeartbeatResponse(
  state: RaftState,
  leader: LeaderRole,
  response: Message,
): void {
  const progress = leader.progress.get(response.from);
  if (progress === undefined) return;
  progress.isActive = true;
  progress.resume();
  // Probe even if there are no entries to send, so that the follower can return to `replicate`.
  if (progress.match < state.log.lastIndex || progress.state === 'probe') {
    sendAppend(state, response.from, progress);
  }
  const { context, from } = response;
  if (context === undefined) return;
  leader.reads.acknowledge(from, context);
  releaseConfirmedReads(state, leader);
}
