import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { VotersHash } from '../../../../../src/member/runtime/etcd-peers/voters-hash.ts';
import { clusterOf } from '../../../../support/server/hash-comparison.ts';

/** Three voters with these hashes of the compaction at revision 5. */
function learner(own: number | undefined, voters: readonly (number | 'scans')[]) {
  const asked: number[] = [];
  const compactionHashes = own === undefined ? [] : [{ revision: 5, hash: own }];
  const member = {
    store: { compactRevision: 5, compactionHashes },
    cluster: clusterOf(3),
  };
  const hashes = new VotersHash(member as never, {
    hashAt: async (url, { revision }) => {
      const at = Number(/m(\d)/.exec(url)?.[1]);
      asked.push(at);
      const hash = voters[at - 1];
      const found =
        hash === 'scans'
          ? { hash: 1, compactRevision: 5 }
          : { hash: hash ?? 0, compactRevision: -1 };
      return { ...found, currentRevision: 9, hashRevision: revision };
    },
  });
  return { asked, at: async (revision: number) => (await hashes.at(revision))?.hash };
}

describe("the hash that a learner gives to etcd's compaction check", () => {
  for (const [what, own, voters, expected] of [
    ['a voter is corrupt', 1, [1, 2, 1], 1],
    ['the learner has copied a corrupt voter', 2, [2, 1, 1], 1],
    ['the learner is corrupt', 2, [1, 1, 1], 1],
    ['the learner has restarted', undefined, [1, 'scans', 1], 1],
    ['only one voter has finished the compaction', 1, [1, 'scans', 'scans'], 1],
    ['there is no majority', 3, [1, 2, 'scans'], undefined],
  ] as const) {
    it(`PEERS-I2: ${what} -> ${expected ?? 'none'}, and each voter is asked once`, async () => {
      const { at, asked } = learner(own, voters);
      assert.deepEqual([await at(5), await at(5), asked.length], [expected, expected, 3]);
    });
  }

  it('a revision that is no compaction -> none, and no voter scans', async () => {
    const { at, asked } = learner(1, [1, 1, 1]);
    assert.deepEqual([await at(0), await at(9), asked], [undefined, undefined, []]);
  });
});
