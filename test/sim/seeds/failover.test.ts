/** Clusters whose leaders fail with writes in flight. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Figures } from '../cluster/figures.ts';
import { simulateFailover } from '../failover/failover-simulation.ts';

const SITUATIONS = [
  'proposals repeated',
  'proposals repeated by a thread',
  'proposals that arrived after their term',
  'proposals of membership changes',
  'proposals waiting at a snapshot',
  'failovers during a lease expiry',
  'failovers while a write awaits its alarm',
  'peers reported gone after an exit',
  'peers reported gone while running',
  'starts of legacy members',
  'restarts',
  // Cancelled calls, and lost writes that were past their deadlines.
  'requests lost',
  'requests etcdserver: leader changed',
];

describe('simulated failovers (npm run sim -- --failover)', () => {
  it('leaders fail in turn -> only writes that are proven lost are repeated, and none is applied twice', async () => {
    const figures = new Figures();
    for (let seed = 1; seed <= 60; seed++) {
      const report = await simulateFailover({ seed }).catch((cause: unknown) => {
        throw new TypeError(`npm run sim -- --failover --seed ${seed} --trace`, { cause });
      });
      figures.addAll(report.figures);
    }
    for (const name of SITUATIONS) assert.ok(figures.of(name) > 0, name);
  });

  it('the same seed produces the same trace', async () => {
    const run = async () => (await simulateFailover({ seed: 4 })).digest;
    assert.equal(await run(), await run());
  });
});
