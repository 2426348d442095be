/** Clusters whose operator improvises after a disaster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulateDisaster } from '../disaster/disaster-simulation.ts';
import { runDisasters } from '../disaster/disaster-suite.ts';

describe('simulated disasters (npm run sim -- --disaster)', () => {
  it('restores, wrong volumes and forced clusters -> members that serve agree, or report that they differ', () =>
    runDisasters(1, 21));

  it('the same seed produces the same trace', async () => {
    const run = async () => (await simulateDisaster({ seed: 10 })).digest;
    assert.equal(await run(), await run());
  });
});
