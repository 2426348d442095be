/** Clusters with auto-repair and backups, in the hands of an operator. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Figures } from '../cluster/figures.ts';
import { simulateOperator } from '../cluster/operator-simulation.ts';

describe('simulated clusters with an operator (npm run sim -- --operator)', () => {
  it('CARE-I11: wipes, late mounts and diverged members, in any boot order -> no acknowledged write is lost, and no disputed state is served', async () => {
    const figures = new Figures();
    for (let seed = 2; seed <= 30; seed++) {
      const report = await simulateOperator({ seed }).catch((cause: unknown) => {
        throw new TypeError(`npm run sim -- --operator --seed ${seed} --trace`, { cause });
      });
      figures.addAll(report.figures);
    }
    assert.ok(figures.of('acknowledged writes') > 1000);
  });

  it('the same seed produces the same trace', async () => {
    const run = async () => (await simulateOperator({ seed: 1 })).digest;
    assert.equal(await run(), await run());
  });
});
