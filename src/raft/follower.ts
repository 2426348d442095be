/** The follower's side of log replication (Raft §5.3) and of snapshots (§7). */
import type { LogIndex, MemberId } from '../base/ids.ts';
import { type Message, MessageType, Snapshot } from '../pb/index.ts';
import { configurationOf, membersOf } from './configuration.ts';
import type { RaftState } from './raft-state.ts';

/**
 * Handles MsgApp. A rejection carries a hint: the highest index at which this log can match the
 * leader's, and the term there. The leader can then skip whole terms instead of probing entry by
 * entry.
 */
export function handleAppend(state: RaftState, message: Message): void {
  const { log } = state;
  const { from: to, index, logTerm } = message;
  if (index < log.commit) {
    // A stale message: the log up to the commit index matches every leader's log.
    acknowledge(state, to, log.commit);
    return;
  }
  const lastNewIndex = log.maybeAppend({ index, term: logTerm }, message.entries);
  if (lastNewIndex === undefined) {
    const hint = log.findConflictByTerm(index, logTerm);
    state.send({
      type: MessageType.MsgAppResp,
      to,
      index,
      reject: true,
      rejectHint: hint.index,
      logTerm: hint.term,
    });
    return;
  }
  log.commitTo(Math.min(message.commit, lastNewIndex));
  acknowledge(state, to, lastNewIndex);
}

/**
 * Handles MsgSnap: resets the log to the snapshot, unless the log already contains it or its
 * configuration lacks this member. The caller installs the snapshot's data later. In every case the
 * response, sent after persisting, reports how far this log matches.
 */
export function handleSnapshot(state: RaftState, message: Message): void {
  const { log, ports } = state;
  const { from: to, snapshot = Snapshot.create({}) } = message;
  const { confState, index, term } = snapshot.metadata;
  const configuration = configurationOf(confState);
  const isMember = membersOf(configuration).has(state.id);
  // Only one snapshot is installed at a time. The response shows the leader what is still missing.
  if (index <= log.commit || !isMember || log.isInstalling) {
    ports.logger?.info('ignored a snapshot', { member: state.id, index, commit: log.commit });
    acknowledge(state, to, log.commit);
    return;
  }
  if (log.matches({ index, term })) {
    // The log already has these entries, so fast-forward the commit index and apply them normally.
    log.commitTo(index);
    acknowledge(state, to, index);
    return;
  }
  ports.logger?.info('restoring snapshot', { member: state.id, index, term });
  log.restore({ index, term });
  state.configuration = configuration;
  state.snapshot = snapshot;
  acknowledge(state, to, index);
}

/**
 * Acknowledges the log up to `index`. Replaces the last queued acknowledgement if this one covers
 * it.
 */
function acknowledge(state: RaftState, to: MemberId, index: LogIndex): void {
  const previous = state.messagesAfterPersist.at(-1);
  const isCovered =
    previous !== undefined &&
    previous.type === MessageType.MsgAppResp &&
    !previous.reject &&
    previous.to === to &&
    previous.term === state.term &&
    previous.index <= index;
  if (isCovered) state.messagesAfterPersist.pop();
  state.send({ type: MessageType.MsgAppResp, to, index });
}
