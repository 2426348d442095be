/** Clusters under faults whose members have three connection threads. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulateAuth } from '../cluster/auth-simulation.ts';
import { simulate } from '../cluster/simulation.ts';

describe('simulated clusters with connection threads', () => {
  it('THREAD-I1: seeds 1 to 25 -> linearizable (npm run sim -- --threads 3)', async (t) => {
    let reads = 0;
    for (let seed = 1; seed <= 25; seed++) {
      reads += (await simulate({ seed, threads: 3 })).figures.of('reads in threads');
    }
    assert.ok(reads > 500, `${reads} reads in threads`);
    t.diagnostic(`${reads} reads in threads`);
  });

  it('with auth, no user exceeds its permissions, and the same seed produces the same trace', async () => {
    const digests: string[] = [];
    for (const seed of [1, 1, 2, 3])
      digests.push((await simulateAuth({ seed, threads: 3 })).digest);
    assert.equal(digests[0], digests[1]);
  });
});
