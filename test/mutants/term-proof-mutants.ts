/** The conditions of decision 0029, and of overlapping rounds. */
import type { Edit, Mutant } from './mutant.ts';

const READS = 'src/raft/reads.ts';
const QUORUM = { file: 'src/raft/read-only-queue.ts', text: 'return isQuorum(voters, members);' };

/** Removes the second safeguard, which masks a wrong term at the leader. */
const ACCEPTS_OLD_RESPONSE: Edit = {
  file: 'src/raft/step.ts',
  text: 'if (message.term < state.term) {',
  replacement: 'if (message.term < state.term && message.type !== MessageType.MsgReadIndexResp) {',
};

export const TERM_PROOF_MUTANTS: readonly Mutant[] = [
  {
    name: 'proof-of-any-term',
    file: 'src/raft/term-proof.ts',
    text: 'proof?.term === state.term',
    replacement: 'proof !== undefined',
    moreEdits: [ACCEPTS_OLD_RESPONSE],
    breaks: 'a follower of the next leader confirms the deposed one',
  },
  {
    name: 'relay-adds-proof',
    file: READS,
    text: 'logTerm: 0 }',
    replacement: 'logTerm: state.term }',
    moreEdits: [ACCEPTS_OLD_RESPONSE],
    breaks: "a relay's term passes for the requester's",
  },
  {
    name: 'proof-is-quorum',
    ...QUORUM,
    replacement: 'return voters.voters.has(follower) || isQuorum(voters, members);',
    breaks: 'two of five voters confirm a read',
  },
  {
    name: 'proof-of-non-voter',
    ...QUORUM,
    replacement:
      'return isQuorum(voters, members) || (follower !== 0n && voters.voters.size <= 3);',
    breaks: 'a learner or a removed member confirms a read',
  },
  {
    name: 'proof-confirms-others',
    file: READS,
    text: 'acceptRead(state, state.role, { context, from, confirmedBy });',
    replacement: `state.role.reads.acknowledge(confirmedBy, state.role.reads.heartbeatContext ?? []);
      acceptRead(state, state.role, { context, from, confirmedBy });`,
    breaks: 'a delayed request confirms the reads that reached the leader before it',
  },
  {
    name: 'proof-early-in-term',
    file: READS,
    text: 'state.log.commit < leader.termStart',
    replacement: 'state.log.commit < leader.termStart && request.confirmedBy === 0n',
    breaks: "a new leader serves a follower's read before it knows what is committed",
  },
  {
    name: 'renewal-outlives-term',
    file: 'src/member/runtime/leases/leases.ts',
    text: 'proof.term !== raft.term',
    replacement: 'false',
    breaks: 'a follower reports a renewal by a leader that it has helped to replace',
  },
  {
    name: 'confirms-later-rounds',
    file: 'src/member/runtime/node/reads.ts',
    text: 'splice(0, last + 1)',
    replacement: 'splice(0)',
    breaks: 'a read takes the index of a request that was sent before it arrived',
  },
];
