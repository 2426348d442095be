/** More seeds of an operator's acts and mistakes. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DISASTER_SITUATIONS } from '../disaster/situations.ts';
import { runSeeds } from '../seeds/seed-suite.ts';

describe('simulated clusters with an operator', () => {
  it('HEAL-I11: wipes, late mounts and diverged members -> no acknowledged write is lost, and no state that is known to differ is served', async () => {
    const figures = await runSeeds({ preset: 'operator' }, [1, 30]);
    assert.ok(figures.of('acknowledged writes') > 1000);
  });

  it('HEAL-I2: diverged data, a wiped or slow disk, a full quota and a late learner -> the members recover', async () => {
    const figures = await runSeeds({ preset: 'self-healing' }, [1, 12]);
    assert.ok(figures.of('acknowledged writes') > 1200);
  });

  it('disasters -> members that serve agree, or report that they differ', async () => {
    await runSeeds({ preset: 'disaster' }, [21, 300], DISASTER_SITUATIONS);
  });
});
