/** Users, roles and tokens in clusters under faults: nobody is let do more than the log says. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulateAuth } from '../cluster/auth-simulation.ts';
import { Figures } from '../cluster/figures.ts';

const SEEDS = Array.from({ length: 8 }, (_, at) => at + 1);
const STALE = 'writes refused when applied: old revision';

describe('simulated clusters with auth', () => {
  const figures = new Figures();

  for (const seed of SEEDS) {
    it(`seed ${seed} -> no user exceeds its permissions, and members agree (npm run sim -- --auth --seed ${seed})`, async () => {
      figures.addAll((await simulateAuth({ seed })).figures);
    });
  }

  it('AUTH-I4: the seeds cover writes that are in flight while users or roles change', (t) => {
    assert.ok(figures.of(STALE) > 10, `${figures.of(STALE)} writes`);
    assert.ok(figures.of('calls denied') > 500);
    assert.ok(figures.of('calls allowed') > 500);
    t.diagnostic(figures.lines().join(', '));
  });

  it('a seed, run twice -> the same trace', async () => {
    const [first, second] = [await simulateAuth({ seed: 1 }), await simulateAuth({ seed: 1 })];
    assert.equal(first.digest, second.digest);
  });
});
