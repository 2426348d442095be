/**
 * Applying a committed configuration change (Raft §6). As in etcd, and unlike in the paper, a change
 * takes effect when it is applied, so overwriting an entry never has to undo one. In return, only
 * one may be unapplied (RAFT-I10): the quorums of configurations that are two changes apart need
 * not overlap. `test/golden/raft/joint-change.txt` shows the messages.
 */

import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { LogIndex } from '../base/ids.ts';
import { type ConfChange, type ConfChangeV2, EntryType } from '../pb/index.ts';
import { broadcastAppend, sendBacklog } from './appends.ts';
import { isVoter, membersOf, withChange } from './configuration.ts';
import { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import { releaseConfirmedReads } from './reads.ts';
import { advanceCommit } from './replication.ts';
import { type LeaderRole, NO_MEMBER } from './role.ts';

/**
 * Applies `change` to the configuration. A leader that is no longer a voter keeps leading, without
 * counting itself, so that the others learn that the change is committed. It steps down in {@link
 * tick}.
 */
export function applyConfChange(state: RaftState, change: ConfChange | ConfChangeV2): void {
  const configuration = withChange(state.configuration, change);
  const removesLastVoter = state.configuration.voters.size > 0 && configuration.voters.size === 0;
  assert(!removesLastVoter, 'a configuration change must not remove the last voter');
  state.configuration = configuration;
  const { role } = state;
  if (role.name !== 'leader') return;
  trackMembers(state, role);
  if (!isVoter(configuration, role.transferee)) role.transferee = NO_MEMBER;
  // A smaller quorum may commit entries and confirm reads now, and a new member needs the log.
  const hasCommitted = advanceCommit(state, role);
  releaseConfirmedReads(state, role);
  if (hasCommitted) broadcastAppend(state, role);
  for (const [id, progress] of role.progress) {
    if (id !== state.id) sendBacklog(state, id, progress);
  }
}

function trackMembers(state: RaftState, leader: LeaderRole): void {
  const members = membersOf(state.configuration);
  // Probe a new member with the last entry at once, to find out where its log ends.
  const next = Math.max(state.log.lastIndex, 1);
  for (const id of members) {
    if (leader.progress.has(id)) continue;
    const progress = new Progress({ match: 0, next }, state.inflightLimits);
    // Treat it as active until the next CheckQuorum, so that it has time to respond.
    progress.isActive = true;
    leader.progress.set(id, progress);
  }
  for (const id of leader.progress.keys()) if (!members.has(id)) leader.progress.delete(id);
}

/**
 * Proposes leaving an `autoLeave` joint configuration, once the change that entered it is applied.
 */
export function maybeLeaveJoint(state: RaftState, applied: LogIndex): void {
  const { log, role, term } = state;
  if (!state.configuration.autoLeave || role.name !== 'leader') return;
  if (applied < role.pendingConfChange) return;
  const index = log.lastIndex + 1;
  log.push({ type: EntryType.EntryConfChangeV2, term, index, data: EMPTY_BYTES });
  role.pendingConfChange = index;
  broadcastAppend(state, role);
}
