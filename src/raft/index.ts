export { bootstrapLog } from './bootstrap.ts';
export {
  type Configuration,
  confChangeOf,
  configurationOf,
  confStateOf,
  withChange,
} from './configuration.ts';
export type { EntryId } from './entry-buffer.ts';
export {
  type CompactedLog,
  type CompactedSpan,
  RAFT_DEFAULTS,
  type RaftOptions,
  type SnapshotSource,
} from './options.ts';
export type { ProposeOutcome } from './proposals.ts';
export { type MemberProgress, Raft, type RaftBoot } from './raft.ts';
export type { ReadState } from './read-only-queue.ts';
export type { Ready, SoftState, VolatileReady } from './ready.ts';
export { newestMessages } from './ready.ts';
export { NO_MEMBER, type RoleName } from './role.ts';
export type { TermProof } from './term-proof.ts';
