/**
 * The messages of a leader that bring the logs of the others up to its own: appends, word of what is
 * committed, and snapshots for members that lack compacted entries (Raft §5.3, §7).
 */
import type { LogIndex, MemberId } from '../base/ids.ts';
import { MessageType, Snapshot, type SnapshotMetadata } from '../pb/index.ts';
import { configurationOf, membersOf } from './configuration.ts';
import { totalBytes } from './entry-buffer.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import type { LeaderRole } from './role.ts';

/** Sends every member what it lacks, or at least the commit index. */
export function broadcastAppend(state: RaftState, leader: LeaderRole): void {
  for (const [id, progress] of leader.progress) {
    if (id !== state.id) sendAppend(state, id, progress);
  }
}

/** Tells the others of a new commit index: now, or with the next append where that may wait. */
export function announceCommit(state: RaftState, leader: LeaderRole): void {
  for (const [id, progress] of leader.progress) {
    if (id !== state.id && !mayHearLater(state, progress)) sendAppend(state, id, progress);
  }
}

/** Whether nothing but the commit index would go to the member, which does not wait for it. */
export function mayHearLater({ options, log }: RaftState, progress: Progress): boolean {
  const isUpToDate = progress.state === 'replicate' && progress.next > log.lastIndex;
  return options.defersCommit && isUpToDate && !progress.awaitsCommit;
}

/** Whether a member was not told yet of all that is committed and that it has. */
export function hasUnsentCommit(state: RaftState, leader: LeaderRole): boolean {
  const { commit } = state.log;
  for (const [id, progress] of leader.progress) {
    if (id !== state.id && !progress.isPaused && progress.lacksCommit(commit)) return true;
  }
  return false;
}

/** Tells `to` of the commit index unless it knows. */
export function broadcastCommit(state: RaftState, to: MemberId, progress: Progress): void {
  if (to !== state.id && progress.lacksCommit(state.log.commit)) sendAppend(state, to, progress);
}

/**
 * Sends one append, empty if there is nothing new or no room in the window, or a snapshot if the
 * log does not go back far enough. Returns false if nothing can be sent now.
 */
export function sendAppend(state: RaftState, to: MemberId, progress: Progress): boolean {
  if (progress.isPaused) return false;
  const { log, options } = state;
  const index = progress.next - 1;
  const logTerm = log.term(index);
  if (logTerm === undefined) return sendSnapshot(state, to, progress);
  const entries = progress.hasRoom ? log.entriesFrom(progress.next, options.appendBytesMax) : [];
  state.send({ type: MessageType.MsgApp, to, index, logTerm, entries, commit: log.commit });
  progress.sent(entries.length, totalBytes(entries));
  progress.commitSent(log.commit);
  return true;
}

/** Sends appends as long as there are entries and room for them. */
export function sendBacklog(state: RaftState, to: MemberId, progress: Progress): void {
  while (progress.hasRoom && progress.next <= state.log.lastIndex) {
    if (!sendAppend(state, to, progress)) return;
  }
}

/**
 * Sends word of the newest snapshot; the caller that carries the message out puts in the data.
 * Nothing goes to a member that is not known to be up, for a snapshot is not sent on the off
 * chance. Returns whether it was sent.
 */
function sendSnapshot(state: RaftState, to: MemberId, progress: Progress): boolean {
  if (!progress.isActive) return false;
  const { log, ports } = state;
  const metadata = ports.snapshots?.newest();
  if (metadata === undefined || !isOfUse(metadata, to, log.firstIndex)) {
    ports.logger?.debug('no snapshot is available to send', { member: to, next: progress.next });
    return false;
  }
  const { index, term } = metadata;
  ports.logger?.info('sending snapshot', { member: to, index, term });
  progress.snapshotSent(index);
  const snapshot = Snapshot.create({ data: undefined, metadata });
  state.send({ type: MessageType.MsgSnap, to, snapshot });
  return true;
}

/**
 * Whether the snapshot helps `to`: behind one that is older than the log's start, entries would be
 * missing again, and a member refuses one from before it was added.
 */
function isOfUse(metadata: SnapshotMetadata, to: MemberId, firstIndex: LogIndex): boolean {
  const { confState, index } = metadata;
  return index + 1 >= firstIndex && membersOf(configurationOf(confState)).has(to);
}
