/** Clusters whose healthy members must serve while a fault lasts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Figures } from '../cluster/figures.ts';
import { simulateLiveness } from '../liveness/liveness-simulation.ts';
import { OBSERVERS } from '../liveness/lock.ts';

describe('simulated clusters during a fault (npm run sim -- --liveness)', () => {
  it('with a faulty minority or slow or stalled disks, requests complete and only abandoned leases expire', async () => {
    const figures = new Figures();
    for (let seed = 1; seed <= 60; seed++) {
      const report = await simulateLiveness({ seed }).catch((cause: unknown) => {
        throw new TypeError(`npm run sim -- --liveness --seed ${seed} --trace`, { cause });
      });
      figures.addAll(report.figures);
    }
    for (const kind of ['put', 'range', 'grant', 'revoke', 'renewal']) {
      assert.ok(figures.of(`request ${kind} checked`) > figures.of(`request ${kind} exempt`), kind);
    }
    for (const name of ['leader changes', 'leases held', 'leases revoked']) {
      assert.ok(figures.of(name) > 20, name);
    }
    for (const observer of OBSERVERS) {
      assert.ok(figures.of(`revocations seen by ${observer}`) > 20, observer);
    }
  });

  it('the same seed produces the same trace', async () => {
    const run = async () => (await simulateLiveness({ seed: 1 })).digest;
    assert.equal(await run(), await run());
  });
});
