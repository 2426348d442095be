import type { RaftStatusView } from '../../../src/member/runtime/node/raft-status-view.ts';
import { ConfState } from '../../../src/pb/index.ts';

/** The leader of three members, one of which is a learner that it has not reached yet. */
export const LEADER_VIEW: RaftStatusView = {
  id: 0xan,
  term: 3,
  vote: 0xan,
  role: 'leader',
  leader: 0xan,
  transferee: 0n,
  commitIndex: 9,
  appliedIndex: 8,
  persistedIndex: 8,
  isLogFull: false,
  confState: ConfState.create({ voters: [0xan, 0xffffffffffffffffn], learners: [0xcn] }),
  progressOf: (id) =>
    id === 0xcn
      ? { match: 0, next: 1, state: 'probe', isActive: false }
      : { match: 9, next: 10, state: 'replicate', isActive: true },
};
