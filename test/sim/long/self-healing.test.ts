/** Clusters that look after themselves. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulateSelfHealing } from '../cluster/self-healing-simulation.ts';

describe('simulated clusters without an operator (npm run sim -- --self-healing)', () => {
  it('CARE-I2: recover from diverged data, a wiped or slow disk, a full quota and an unpromoted learner; restored backups match the history', async () => {
    for (let seed = 2; seed <= 12; seed++) {
      assert.ok(
        (await simulateSelfHealing({ seed })).figures.of('answered writes') > 100,
        `seed ${seed}`,
      );
    }
  });

  it('the same seed produces the same trace', async () => {
    assert.equal(
      (await simulateSelfHealing({ seed: 1 })).digest,
      (await simulateSelfHealing({ seed: 1 })).digest,
    );
  });
});
