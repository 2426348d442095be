/**
 * Lets the survivor of a two-member cluster finish the removal of the other voter.
 *
 * A leader that removes itself exits once it has applied the removal. If the follower crashes before
 * it has stored the new commit index, it would wait for the vote of the removed member for ever.
 */
import type { LogIndex, MemberId } from '../../base/ids.ts';
import { ConfChange, ConfChangeType, EntryType, type HardState } from '../../pb/index.ts';
import type { OpenedStorage } from './open-storage.ts';

type Stored = Pick<OpenedStorage, 'member' | 'confState' | 'entries' | 'hardState'>;

/**
 * The hard state to start with. Its commit index covers the removal of the only other voter, if that
 * is the one membership change after `applied` and this member received it as a follower.
 *
 * This is safe because every quorum of two voters includes this member: no entry was committed that
 * its log lacks, and no leader that lacks the removal can be elected.
 */
export function withLastRemovalCommitted(stored: Stored, applied: LogIndex): HardState {
  const { member, entries, hardState } = stored;
  const other = onlyOtherVoter(stored);
  const [change, ...more] = entries.filter(
    ({ index, type }) => index > applied && type !== EntryType.EntryNormal,
  );
  if (other === undefined || more.length > 0 || hardState.vote === member) return hardState;
  if (change?.type !== EntryType.EntryConfChange || change.data === undefined) return hardState;
  const { type, nodeId } = ConfChange.decode(change.data);
  if (type !== ConfChangeType.ConfChangeRemoveNode || nodeId !== other) return hardState;
  return { ...hardState, commit: Math.max(hardState.commit, change.index) };
}

function onlyOtherVoter({ member, confState }: Stored): MemberId | undefined {
  const { voters, votersOutgoing } = confState;
  if (voters.length !== 2 || votersOutgoing.length > 0 || !voters.includes(member))
    return undefined;
  return voters.find((id) => id !== member);
}
