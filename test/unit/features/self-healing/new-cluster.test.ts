import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isIdOf, NewCluster } from '../../../../src/features/self-healing/new-cluster.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

const initialMembers = ['c', 'a', 'b'].map((name) => ({
  id: BigInt(`0x${name}`),
  name,
  peerURLs: [],
  clientURLs: [],
  isLearner: false,
}));
const others = initialMembers.filter(({ name }) => name !== 'a');
const PLAN = { member: 0xan, cluster: 0x1122334455667788n, initialMembers, others };

function creator(seed: number) {
  const newCluster = new NewCluster(PLAN, new SeededRandom(seed));
  const id = BigInt(`0x${newCluster.report.cluster}`);
  const decide = (ofC: bigint | undefined, mayCreate = true) => {
    const empty = new Map([[0xbn, id] as const, [0xcn, ofC] as const]);
    return newCluster.decide(
      { running: [], silent: [], permitsBootstrap: false, empty },
      mayCreate,
    );
  };
  return { id, decide };
}

describe('NewCluster: the creator', () => {
  it('HEAL-I5: two bootstraps with the same flags -> two cluster IDs', () => {
    const [one, other] = [creator(1).id, creator(2).id];
    assert.notEqual(one, other);
    assert.ok(isIdOf(PLAN, one) && !isIdOf({ ...PLAN, cluster: 7n }, one));
  });

  it('HEAL-I5: bootstraps only if permitted, and every peer echoes its proposed ID', () => {
    const { id, decide } = creator(1);
    assert.deepEqual(decide(id), { ...PLAN, cluster: id });
    assert.match(decide(id, false) as string, /no member has data/);
    for (const ofC of [undefined, creator(2).id])
      assert.match(decide(ofC) as string, /no agreement on a new cluster with c yet/);
  });
});
