/** Clients that rotate over all members while one is sick. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Figures } from '../cluster/figures.ts';
import { FAULTS } from '../redirect/faults.ts';
import { simulateRedirection } from '../redirect/redirect-simulation.ts';

describe('simulated clients with all endpoints (npm run sim -- --redirect)', () => {
  it('API-I23: through each fault, puts are applied once, watches stay in order, and calls are served in time', async () => {
    const figures = new Figures();
    for (let seed = 1; seed <= 2 * Object.keys(FAULTS).length; seed++) {
      const report = await simulateRedirection({ seed }).catch((cause: unknown) => {
        throw new TypeError(`npm run sim -- --redirect --seed ${seed} --trace`, { cause });
      });
      figures.addAll(report.figures);
    }
    assert.ok(figures.of('redirected calls') > 500);
  });
});
