/** Sending and handling heartbeats (Raft §5.2; thesis §6.4 for reads). */
import { type Message, MessageType } from '../pb/index.ts';
import { RaftError } from './errors.ts';
import type { RaftState } from './raft-state.ts';
import type { LeaderRole } from './role.ts';

/**
 * Sends every member a heartbeat. Its context covers all pending reads, so a later heartbeat makes
 * up for a lost one. Its commit index is limited to the entries that the member is known to have:
 * a heartbeat has no log position to check, and later entries there may be a previous leader's.
 */
export function broadcastHeartbeat(state: RaftState, leader: LeaderRole): void {
  const context = leader.reads.heartbeatContext;
  for (const [to, progress] of leader.progress) {
    if (to === state.id) continue;
    const commit = Math.min(progress.match, state.log.commit);
    state.send({ type: MessageType.MsgHeartbeat, to, commit, context });
    progress.sentCommit(commit);
  }
}

/** Sends heartbeats for a new read number. They replace any that no Ready has taken yet. */
export function requestConfirmation(state: RaftState, leader: LeaderRole): void {
  state.messages = state.messages.filter(({ type }) => type !== MessageType.MsgHeartbeat);
  broadcastHeartbeat(state, leader);
}

/**
 * Advances the commit index and responds. Throws RAFT_LOG_LOST if the leader's commit index for
 * this member is beyond its log, which means that acknowledged entries were lost.
 */
export function handleHeartbeat(state: RaftState, message: Message): void {
  if (message.commit > state.log.lastIndex) {
    const detail = `this member has lost raft log entries: it acknowledged entry ${message.commit}, but its log ends at ${state.log.lastIndex}`;
    throw new RaftError('RAFT_LOG_LOST', detail);
  }
  state.log.commitTo(message.commit);
  const { from: to, context } = message;
  state.send({ type: MessageType.MsgHeartbeatResp, to, context });
}
