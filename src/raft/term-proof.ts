/**
 * When a follower's request counts as its confirmation of the leader (RAFT-I16, decision 0029).
 *
 * A read must see every write that was committed before the read arrived. The commit index of the
 * leader of term T covers those of terms up to T. Suppose that a write of a later term was committed
 * before the read arrived. Then a quorum had already persisted that term. Any two quorums share a
 * member, so one of those members confirmed term T afterwards. That is impossible, since a
 * persisted term never decreases. It does not matter whether a member confirms T in a heartbeat
 * response or in the request itself.
 *
 * A proof says nothing about reads that arrived after it was sent, so it counts for no other request.
 *
 * As a second safeguard, the follower discards a response from a term that it has left. So a
 * renewal that waited in the socket of a paused leader does not succeed after the follower has
 * helped to replace that leader.
 */
import type { MemberId, Term } from '../base/ids.ts';
import type { RaftState } from './raft-state.ts';
import { NO_MEMBER } from './role.ts';

/** States that member `from` was in `term` after the calls that its request stands for had arrived. */
export interface TermProof {
  readonly from: MemberId;
  readonly term: Term;
}

/** The proof for a request of this member, whose calls must all have arrived. */
export function ownTermProof({ id, options, term }: RaftState): TermProof | undefined {
  return options.followerConfirmation ? { from: id, term } : undefined;
}

/** The member that has confirmed this leader for the request with `proof`, or NO_MEMBER. */
export function provenFollower(state: RaftState, proof: TermProof | undefined): MemberId {
  return state.options.followerConfirmation && proof?.term === state.term ? proof.from : NO_MEMBER;
}
