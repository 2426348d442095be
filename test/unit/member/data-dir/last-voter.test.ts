import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withLastRemovalCommitted } from '../../../../src/member/data-dir/last-voter.ts';
import {
  ConfChange,
  ConfChangeType,
  ConfState,
  Entry,
  EntryType,
} from '../../../../src/pb/index.ts';

const [SELF, OTHER, THIRD] = [1n, 2n, 3n];
const { ConfChangeRemoveNode: REMOVE, ConfChangeAddNode: ADD } = ConfChangeType;

const change = (index: number, type: ConfChangeType, nodeId: bigint): Entry => {
  const data = ConfChange.encode(ConfChange.create({ type, nodeId }));
  return Entry.create({ index, term: 2, type: EntryType.EntryConfChange, data });
};

function commitOf(entries: Entry[], { voters = [SELF, OTHER], vote = OTHER } = {}): number {
  const hardState = { term: 2, vote, commit: 5 };
  const stored = { member: SELF, confState: ConfState.create({ voters }), entries, hardState };
  return withLastRemovalCommitted(stored, 5).commit;
}

describe('last voter', () => {
  it('STORAGE-I18: a follower commits a pending entry that removes the only other voter', () => {
    const put = (index: number) => Entry.create({ index, term: 2 });
    assert.equal(commitOf([change(5, ADD, OTHER), put(6), change(7, REMOVE, OTHER), put(8)]), 7);
  });

  it("STORAGE-I18: the commit index is unchanged unless a follower's next conf change removes the only other voter", () => {
    const removal = change(6, REMOVE, OTHER);
    assert.equal(commitOf([removal], { voters: [SELF, OTHER, THIRD] }), 5);
    assert.equal(commitOf([removal], { voters: [OTHER, THIRD] }), 5);
    assert.equal(commitOf([removal], { vote: SELF }), 5);
    assert.equal(commitOf([change(6, REMOVE, SELF)]), 5);
    assert.equal(commitOf([change(6, ADD, OTHER)]), 5);
    assert.equal(commitOf([change(6, ADD, THIRD), change(7, REMOVE, OTHER)]), 5);
    assert.equal(commitOf([]), 5);
  });
});
