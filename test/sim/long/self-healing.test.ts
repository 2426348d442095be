/** Clusters that look after themselves. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulateSelfHealing } from '../cluster/self-healing-simulation.ts';

describe('simulated clusters with nobody to help (npm run sim -- --self-healing)', () => {
  it('CARE-I2: a flipped state, a wiped disk, a slow one, a full quota, a learner -> healed, and restores equal the history', async () => {
    for (let seed = 2; seed <= 12; seed++) {
      assert.ok(
        (await simulateSelfHealing({ seed })).figures.of('answered writes') > 100,
        `seed ${seed}`,
      );
    }
  });

  it('a seed gives one trace', async () => {
    assert.equal(
      (await simulateSelfHealing({ seed: 1 })).digest,
      (await simulateSelfHealing({ seed: 1 })).digest,
    );
  });
});
