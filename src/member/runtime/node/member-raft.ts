/** Restores raft from the WAL, with the backend's consistent index as its applied index. */
import { defined } from '../../../base/assert.ts';
import {
  type CompactedLog,
  RAFT_DEFAULTS,
  Raft,
  type SnapshotSource,
} from '../../../raft/index.ts';
import { withLastRemovalCommitted } from '../../data-dir/last-voter.ts';
import type { OpenedStorage } from '../../data-dir/open-storage.ts';
import type { MemberOptions, MemberPorts } from '../member-options.ts';

/**
 * The fraction of the raft log's memory share that unsynced entries may take (`aheadBytesMax`). It
 * is small because the WAL queue and the state machine hold those entries too.
 */
const AHEAD_SHARE = 1 / 4;

export function memberRaft(
  { electionTicks, preVote, fastLeaderConfirmation, replication, memory }: MemberOptions,
  storage: OpenedStorage,
  {
    random,
    logger,
    compacted,
  }: Pick<MemberPorts, 'random' | 'logger'> & { compacted: CompactedLog },
): Raft {
  // Describes the applied state. The snapshot that is sent a moment later may be newer.
  const source: SnapshotSource = {
    newest: () => {
      const { appliedIndex: index, confState } = raft;
      const term = defined(
        raft.termOf(index),
        'the raft log must have the term of the applied index',
      );
      return index === 0 ? undefined : { index, term, confState };
    },
  };
  const applied = storage.meta.consistentIndex;
  const raft = new Raft(
    {
      ...RAFT_DEFAULTS,
      unappliedBytesMax: memory.shares.requestQueue,
      aheadBytesMax: AHEAD_SHARE * memory.shares.raftLog,
      ...replication,
      id: storage.member,
      electionTicks,
      preVote,
      followerConfirmation: fastLeaderConfirmation,
    },
    { ...storage, applied, hardState: withLastRemovalCommitted(storage, applied) },
    { random, logger, snapshots: source, compacted },
  );
  return raft;
}
