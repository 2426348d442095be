/**
 * Leadership transfer (thesis §3.10). The leader drops proposals meanwhile, or the transferee might
 * never have the whole log. `test/golden/raft/transfer.txt` shows the messages.
 */

import type { MemberId } from '../base/ids.ts';
import { type Message, MessageType } from '../pb/index.ts';
import { sendAppend } from './appends.ts';
import type { RaftState } from './raft-state.ts';
import { type LeaderRole, NO_MEMBER } from './role.ts';

/**
 * - `started`: proposals are dropped until the transferee leads, or an election timeout has passed.
 * - `forwarded`: the request was forwarded to the leader.
 * - `no-leader`, `leads-already`, `not-a-voter`: no transfer was started.
 */
export type TransferOutcome =
  'started' | 'forwarded' | 'no-leader' | 'leads-already' | 'not-a-voter';

export function transferLeadership(state: RaftState, to: MemberId): TransferOutcome {
  const { leader, role } = state;
  if (role.name === 'leader') return startTransfer(state, role, to);
  if (leader === NO_MEMBER) return 'no-leader';
  if (leader === to) return 'leads-already';
  state.forward({
    type: MessageType.MsgTransferLeader,
    to: leader,
    from: to,
    term: state.term,
  });
  return 'forwarded';
}

/** Handles MsgTransferLeader, whose `from` field is the transferee. */
export function handleTransferLeader(state: RaftState, message: Message): void {
  transferLeadership(state, message.from);
}

function startTransfer(state: RaftState, leader: LeaderRole, to: MemberId): TransferOutcome {
  const progress = leader.progress.get(to);
  if (progress === undefined || !state.configuration.voters.has(to)) return 'not-a-voter';
  if (to === leader.transferee) return 'started';
  leader.transferee = NO_MEMBER;
  if (to === state.id) return 'leads-already';
  const [from, target] = [state.id, to].map((id) => id.toString(16));
  state.ports.logger?.info(
    `${from} [term ${state.term}] starts to transfer leadership to ${target}`,
  );
  leader.transferee = to;
  // The transfer is aborted one election timeout from now.
  state.electionElapsedTicks = 0;
  if (progress.match === state.log.lastIndex) completeTransfer(state, leader, to);
  else sendAppend(state, to, progress);
  return 'started';
}

/**
 * Sends MsgTimeoutNow if `id` is the transferee and has the whole log. With a shorter log, its new
 * term would depose this leader, and it could still lose the election (§5.4.1).
 */
export function completeTransfer(state: RaftState, leader: LeaderRole, id: MemberId): void {
  if (id !== leader.transferee) return;
  if (leader.progress.get(id)?.match !== state.log.lastIndex) return;
  state.send({ type: MessageType.MsgTimeoutNow, to: id });
}
