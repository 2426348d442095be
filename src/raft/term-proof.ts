/** When a follower's request counts as its confirmation of the leader (RAFT-I16, decision 0029). */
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
