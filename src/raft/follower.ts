/** The follower's side of log replication (Raft §5.3) and of snapshots (§7). */
import type { LogIndex, MemberId } from '../base/ids.ts';
import { type Entry, type Message, MessageType, Snapshot } from '../pb/index.ts';
import { configurationOf, membersOf } from './configuration.ts';
import type { RaftLog } from './raft-log.ts';
import type { RaftState } from './raft-state.ts';

/**
 * Handles MsgApp. A rejection carries a hint: the highest index at which this log can match the
 * leader's, and the term there. The leader can then skip whole terms instead of probing entry by
 * entry.
 */
export function handleAppend(state: RaftState, message: Message): void {
  const { log } = state;
  const { from: to, index, logTerm, entries } = message;
  // The log up to the commit index matches every leader's log, and may be compacted.
  const committed = Math.max(0, log.commit - index);
  const lastNewIndex =
    committed === 0
      ? log.maybeAppend({ index, term: logTerm }, entries)
      : appendUncommitted(log, entries.slice(committed - 1));
  if (lastNewIndex === undefined) {
    const hint = log.findConflictByTerm(index, logTerm);
    const rejection = { to, index, reject: true, rejectHint: hint.index, logTerm: hint.term };
    if (state.isWalLate) state.respondEarly(rejection);
    else state.send({ type: MessageType.MsgAppResp, ...rejection });
    return;
  }
  // Entries after `lastNewIndex` were not compared, and may be a previous leader's.
  const commit = Math.min(message.commit, lastNewIndex);
  // A leader that lacks an acknowledgement repeats its append after the next heartbeat (RAFT-I17).
  const isCommitUpdate =
    entries.length === 0 &&
    commit > log.commit &&
    state.acknowledged.term === state.term &&
    state.acknowledged.index >= lastNewIndex;
  log.commitTo(commit);
  if (!isCommitUpdate) acknowledge(state, to, lastNewIndex);
  if (state.isWalLate && log.mayRunAhead && !log.isInstalling) sendReceipt(state, to, lastNewIndex);
}

/** Appends the rest of an append that starts before the commit index, from that index on. */
function appendUncommitted(log: RaftLog, [last, ...rest]: readonly Entry[]): LogIndex | undefined {
  return last === undefined || rest.length === 0 ? log.commit : log.maybeAppend(last, rest);
}

/**
 * Keeps entries coming while the acknowledgement waits for a late WAL. Any leader stops probing at
 * this response. etcd-ts also reads `received` from the field that only rejections use otherwise.
 *
 * It acknowledges only what is both persisted and committed. The term may be unpersisted, so after
 * a crash an earlier leader could still overwrite an uncommitted entry.
 */
function sendReceipt(state: RaftState, to: MemberId, received: LogIndex): void {
  const { persisted, commit } = state.log;
  state.respondEarly({ to, index: Math.min(persisted, commit), rejectHint: received });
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
 * it: both wait for the same sync, and the leader uses only the higher index.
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
  state.acknowledged = { term: state.term, index };
  if (isCovered) state.messagesAfterPersist.pop();
  state.send({ type: MessageType.MsgAppResp, to, index });
}
