/** The presets of single episodes, which must keep reaching the situations that they are for. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DISASTER_SITUATIONS, TIE_SITUATIONS } from '../disaster/situations.ts';
import { OBSERVERS } from '../liveness/lock.ts';
import { REDIRECT_EPISODES } from '../redirect/episodes.ts';
import { runSeeds } from './seed-suite.ts';

const FAILOVER_SITUATIONS = [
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
  'fault kill',
  // Cancelled calls, and lost writes that were past their deadlines.
  'requests lost',
  'requests etcdserver: leader changed',
];

describe('simulated episodes', () => {
  it('leaders fail in turn -> only writes that are proven lost are repeated, and none is applied twice', async () => {
    await runSeeds({ preset: 'failover' }, [1, 60], FAILOVER_SITUATIONS);
  });

  it('a sick minority, or slow or stalled disks -> requests complete, and only abandoned leases expire', async () => {
    const figures = await runSeeds({ preset: 'liveness' }, [1, 60]);
    for (const kind of ['put', 'range', 'grant', 'revoke', 'renewal'])
      assert.ok(figures.of(`request ${kind} checked`) > figures.of(`request ${kind} exempt`), kind);
    const sightings = OBSERVERS.map((observer) => `revocations seen by ${observer}`);
    for (const name of ['leader changes', 'leases held', 'leases revoked', ...sightings])
      assert.ok(figures.of(name) > 20, name);
  });

  it('all members pause -> no call fails, and no stream, disk, leader or lease is given up', async () => {
    await runSeeds({ preset: 'paused' }, [1, 12]);
  });

  it('API-I23: all endpoints -> puts are applied once, watches stay in order, and calls are served in time', async () => {
    const figures = await runSeeds({ preset: 'redirect' }, [1, 2 * REDIRECT_EPISODES.length]);
    assert.ok(figures.of('redirected calls') > 500);
  });

  it('NODE-I45: a planned change of the leader -> no call fails', async () => {
    await runSeeds({ preset: 'planned' }, [1, 16]);
  });

  it('restores, wrong volumes and forced clusters -> members that serve agree, or report that they differ', async () => {
    await runSeeds({ preset: 'disaster' }, [1, 20], DISASTER_SITUATIONS);
  });

  it("a tie, and then the manual's remedy -> every hold ends while clients write", async () => {
    await runSeeds({ preset: 'tie' }, [1, 8], TIE_SITUATIONS);
  });
});
