/**
 * Proposals: appending them on the leader, and forwarding them from followers (Raft §5.3, §6, §8).
 *
 * A proposal can be *bound* to a term, so that its loss can be proved (RAFT-I14). Suppose that a
 * follower forwards a write bound to term 5: the receiver may append it only as the leader of term
 * 5, and never forwards it. A leader binds its own clients' writes too. The transport delivers a
 * message at most once, so at most one entry holds the write, and that entry has term 5.
 *
 * Terms never decrease along the committed log. So once the follower applies an entry of term 6
 * without having seen its write, the write can never commit, and may be proposed again.
 */

import { assert } from '../base/assert.ts';
import type { LogIndex, MemberId, Term } from '../base/ids.ts';
import {
  ConfChange,
  type ConfChangeV2,
  Entry,
  EntryType,
  type Message,
  MessageType,
  WireError,
} from '../pb/index.ts';
import { broadcastAppend } from './appends.ts';
import { confChangeOf, isJoint, isLeaveJoint, withChange } from './configuration.ts';
import { RaftError } from './errors.ts';
import type { RaftState } from './raft-state.ts';
import {
  type ConfChangeEntry,
  type LeaderRole,
  NO_MEMBER,
  QUEUED_CONF_CHANGES_MAX,
} from './role.ts';

/**
 * - `no-leader`: no leader is known, or this leader is no longer a voter; retry later.
 * - `leader-transfer`: a leadership transfer is in progress; retry later.
 * - `log-full`: the unapplied entries have reached `unappliedBytesMax`.
 * - `conf-change-pending`: an earlier change is not applied yet, or the configuration is joint.
 * - `last-voter`: the change would remove the last voter.
 */
export type DropReason =
  'no-leader' | 'leader-transfer' | 'log-full' | 'conf-change-pending' | 'last-voter';

/**
 * - `appended`: the entries are consecutive from `index`. Each was committed if the entry that is
 *   applied at its index has `term`.
 * - `forwarded`: sent to the leader, which may drop it silently. If `term` is not 0, the entries
 *   are appended in that term or never.
 */
export type ProposeOutcome =
  | { readonly kind: 'appended'; readonly index: LogIndex; readonly term: Term }
  | { readonly kind: 'forwarded'; readonly to: MemberId; readonly term: Term }
  | { readonly kind: 'dropped'; readonly reason: DropReason };

/** Proposes one normal entry per payload. Either all are accepted, in order, or none. */
export function propose(
  state: RaftState,
  payloads: readonly Uint8Array[],
  isBound: boolean,
): ProposeOutcome {
  assert(payloads.length > 0, 'a proposal must have at least one entry');
  const { role } = state;
  if (role.name !== 'leader') {
    return forwardToLeader(
      state,
      payloads.map((data) => Entry.create({ data })),
      { term: isBound ? state.term : 0 },
    );
  }
  const reason = dropReason(state, role);
  if (reason !== undefined) return dropped(reason);
  const index = state.log.lastIndex + 1;
  for (const data of payloads) append(state, EntryType.EntryNormal, data);
  broadcastAppend(state, role);
  return { kind: 'appended', index, term: state.term };
}

export function acceptsProposals(state: RaftState): boolean {
  const { role, leader } = state;
  return role.name === 'leader' ? dropReason(state, role) === undefined : leader !== NO_MEMBER;
}

/** Proposes a configuration change. Only one may be pending at a time. */
export function proposeConfChange(
  state: RaftState,
  change: ConfChange,
  isBound: boolean,
): ProposeOutcome {
  const { role } = state;
  const type = EntryType.EntryConfChange;
  const data = ConfChange.encode(change);
  if (role.name !== 'leader')
    return forwardToLeader(state, [Entry.create({ type, data })], {
      term: isBound ? state.term : 0,
    });
  const reason = dropReason(state, role) ?? confChangeDropReason(state, role, change);
  if (reason !== undefined) return dropped(reason);
  appendConfChange(state, role, { type, data });
  broadcastAppend(state, role);
  return { kind: 'appended', index: state.log.lastIndex, term: state.term };
}

/**
 * Handles MsgProp: appends the forwarded entries, or forwards them again. The sender is not
 * notified of dropped entries, and so cannot know when to retry a configuration change. The leader
 * therefore queues such a change until the previous one is applied.
 */
export function handleProposal(state: RaftState, message: Message): void {
  const { role } = state;
  // The sender of a bound proposal repeats it once its term is over (RAFT-I14).
  const isBound = message.term !== 0;
  if (isBound && message.term !== state.term) return;
  if (role.name !== 'leader') {
    if (!isBound) forwardToLeader(state, message.entries, { from: message.from });
    return;
  }
  if (dropReason(state, role) !== undefined) return;
  for (const { type, data } of message.entries) {
    if (type === EntryType.EntryNormal) append(state, type, data);
    else handleForwardedConfChange(state, role, { type, data });
  }
  broadcastAppend(state, role);
}

/** Appends the queued configuration changes that are no longer blocked. */
export function appendQueuedConfChanges(state: RaftState): void {
  const { role } = state;
  if (role.name !== 'leader' || role.queuedConfChanges.length === 0) return;
  if (dropReason(state, role) !== undefined) return;
  const { lastIndex } = state.log;
  for (
    let entry = role.queuedConfChanges[0];
    entry !== undefined;
    entry = role.queuedConfChanges[0]
  ) {
    if (tryAppendConfChange(state, role, entry) === 'conf-change-pending') break;
    role.queuedConfChanges.shift();
  }
  if (state.log.lastIndex > lastIndex) broadcastAppend(state, role);
}

function handleForwardedConfChange(
  state: RaftState,
  leader: LeaderRole,
  entry: ConfChangeEntry,
): void {
  const { queuedConfChanges } = leader;
  // A ConfChangeV2 may enter or leave a joint configuration, and is never queued.
  const canQueue = entry.type === EntryType.EntryConfChange;
  const mustQueue = canQueue && queuedConfChanges.length > 0;
  const reason = mustQueue ? 'conf-change-pending' : tryAppendConfChange(state, leader, entry);
  if (!canQueue || reason !== 'conf-change-pending') return;
  if (queuedConfChanges.length < QUEUED_CONF_CHANGES_MAX) queuedConfChanges.push(entry);
}

/**
 * Appends a configuration change, or returns why it was not appended. `unusable` means that no
 * member could apply it.
 */
function tryAppendConfChange(
  state: RaftState,
  leader: LeaderRole,
  entry: ConfChangeEntry,
): DropReason | 'unusable' | undefined {
  const { EntryConfChange, EntryConfChangeV2 } = EntryType;
  if (entry.type !== EntryConfChange && entry.type !== EntryConfChangeV2) return 'unusable';
  let reason: DropReason | undefined;
  try {
    reason = confChangeDropReason(state, leader, confChangeOf(entry));
  } catch (error) {
    // A malformed change from a peer must not enter the log, because no member could apply it.
    if (error instanceof WireError || error instanceof RaftError) return 'unusable';
    throw error;
  }
  if (reason === undefined) appendConfChange(state, leader, entry);
  return reason;
}

function confChangeDropReason(
  state: RaftState,
  leader: LeaderRole,
  change: ConfChange | ConfChangeV2,
): DropReason | undefined {
  const { configuration, log } = state;
  if (leader.pendingConfChange > log.applied) return 'conf-change-pending';
  if (isJoint(configuration) !== isLeaveJoint(change)) return 'conf-change-pending';
  // No change is pending, so this one will be applied to the current configuration.
  return withChange(configuration, change).voters.size === 0 ? 'last-voter' : undefined;
}

function appendConfChange(
  state: RaftState,
  leader: LeaderRole,
  { type, data }: ConfChangeEntry,
): void {
  append(state, type, data);
  leader.pendingConfChange = state.log.lastIndex;
}

function append(state: RaftState, type: EntryType, data: Uint8Array | undefined): void {
  const { log, term } = state;
  log.push({ type, term, index: log.lastIndex + 1, data });
}

/**
 * Why this leader currently drops all proposals; undefined if it accepts them. The size limit is
 * checked per batch, not per entry, so it can be exceeded by one batch.
 */
function dropReason(state: RaftState, leader: LeaderRole): DropReason | undefined {
  if (!state.isVoter) return 'no-leader';
  if (leader.transferee !== NO_MEMBER) return 'leader-transfer';
  return state.log.unappliedBytes >= state.options.unappliedBytesMax ? 'log-full' : undefined;
}

function forwardToLeader(
  state: RaftState,
  entries: Entry[],
  { from = state.id, term = 0 }: Partial<Pick<Message, 'from' | 'term'>> = {},
): ProposeOutcome {
  const to = state.leader;
  if (to === NO_MEMBER) return dropped('no-leader');
  state.forward({ type: MessageType.MsgProp, to, from, term, entries });
  return { kind: 'forwarded', to, term };
}

function dropped(reason: DropReason): ProposeOutcome {
  return { kind: 'dropped', reason };
}
