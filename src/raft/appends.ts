/**
 * The messages with which a leader replicates its log: appends, commit index updates, and snapshots
 * for followers that need compacted entries (Raft §5.3, §7). `test/golden/raft/snapshot.txt` shows
 * all three.
 */
import { defined } from '../base/assert.ts';
import type { LogIndex, MemberId, Term } from '../base/ids.ts';
import { type Entry, MessageType, Snapshot, type SnapshotMetadata } from '../pb/index.ts';
import { configurationOf, membersOf } from './configuration.ts';
import { entryBytes, totalBytes } from './entry-buffer.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import type { LeaderRole } from './role.ts';

/** Sends every follower its missing entries, or at least the commit index. */
export function broadcastAppend(state: RaftState, leader: LeaderRole): void {
  for (const [id, progress] of leader.progress) {
    if (id !== state.id) sendAppend(state, id, progress);
  }
}

/** Sends the commit index to `to`, if that lets it commit more entries. */
export function maybeSendCommit(state: RaftState, to: MemberId, progress: Progress): void {
  if (to !== state.id && progress.canBumpCommit(state.log.commit)) sendAppend(state, to, progress);
}

/**
 * Sends one append, which is empty if there are no new entries or the in-flight window is full.
 * An empty append carries the commit index, and its rejection reveals that earlier ones were lost.
 * Returns false if nothing was sent.
 */
export function sendAppend(state: RaftState, to: MemberId, progress: Progress): boolean {
  if (progress.isPaused) return false;
  const { compacted } = state.ports;
  const index = progress.next - 1;
  // The log may reach further back for the sake of another follower, which is slow.
  const isUnproven = progress.state === 'probe' && index < (compacted?.unprovenFloor ?? 0);
  if (isUnproven || state.log.term(index) === undefined) return sendOld(state, to, progress);
  compacted?.release(to);
  return sendFromMemory(state, to, progress);
}

function sendFromMemory(state: RaftState, to: MemberId, progress: Progress): true {
  const { log, options } = state;
  const logTerm = defined(
    log.term(progress.next - 1),
    'the entry before `next` must be in the log',
  );
  const entries = progress.canSendEntries
    ? log.entriesFrom(progress.next, options.appendBytesMax)
    : [];
  return sendEntries(state, to, progress, { logTerm, entries });
}

/** Sends old entries, or else a snapshot. Both are expensive, so `to` must be active. */
function sendOld(state: RaftState, to: MemberId, progress: Progress): boolean {
  if (!progress.isActive) return false;
  const { options, ports } = state;
  const span = ports.compacted?.after(to, progress.next - 1);
  if (span === undefined) return sendSnapshot(state, to, progress);
  if (span === 'loading') return false;
  if (span === 'in-memory') return sendFromMemory(state, to, progress);
  let bytes = 0;
  const excess = span.entries.findIndex(
    (entry, at) => (bytes += entryBytes(entry)) > options.appendBytesMax && at > 0,
  );
  const entries = progress.canSendEntries
    ? span.entries.slice(0, excess < 0 ? undefined : excess)
    : [];
  return sendEntries(state, to, progress, { logTerm: span.logTerm, entries });
}

function sendEntries(
  state: RaftState,
  to: MemberId,
  progress: Progress,
  { logTerm, entries }: { logTerm: Term; entries: Entry[] },
): true {
  const { commit } = state.log;
  state.send({ type: MessageType.MsgApp, to, index: progress.next - 1, logTerm, entries, commit });
  progress.sentEntries(entries.length, totalBytes(entries));
  progress.sentCommit(commit);
  return true;
}

/** Sends appends until all entries are sent or the in-flight window is full. */
export function sendBacklog(state: RaftState, to: MemberId, progress: Progress): void {
  while (progress.canSendEntries && progress.next <= state.log.lastIndex) {
    if (!sendAppend(state, to, progress)) return;
  }
}

/**
 * Queues a MsgSnap with the metadata of the newest snapshot; the caller adds the data when it sends
 * the message. Returns whether a message was queued.
 */
function sendSnapshot(state: RaftState, to: MemberId, progress: Progress): boolean {
  const { log, ports } = state;
  const metadata = ports.snapshots?.newest();
  if (metadata === undefined || !isUsableBy(metadata, to, log.firstIndex)) {
    ports.logger?.debug('no snapshot is available to send', { member: to, next: progress.next });
    return false;
  }
  const { index, term } = metadata;
  ports.logger?.info('sending snapshot', { member: to, index, term });
  progress.becomeSnapshot(index);
  const snapshot = Snapshot.create({ data: undefined, metadata });
  state.send({ type: MessageType.MsgSnap, to, snapshot });
  return true;
}

/**
 * Whether `to` can use the snapshot. The log must contain all entries after it, and its
 * configuration must include `to`, which would otherwise ignore it.
 */
function isUsableBy(metadata: SnapshotMetadata, to: MemberId, firstIndex: LogIndex): boolean {
  const { confState, index } = metadata;
  return index + 1 >= firstIndex && membersOf(configurationOf(confState)).has(to);
}
