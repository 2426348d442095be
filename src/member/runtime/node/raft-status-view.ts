import type { Raft } from '../../../raft/index.ts';

/** The read-only part of `Raft`, for metrics and debug pages; like `raft.Status` in etcd. */
export type RaftStatusView = Pick<
  Raft,
  | 'id'
  | 'term'
  | 'vote'
  | 'role'
  | 'leader'
  | 'transferee'
  | 'commitIndex'
  | 'appliedIndex'
  | 'persistedIndex'
  | 'isLogFull'
  | 'confState'
  | 'progressOf'
>;
