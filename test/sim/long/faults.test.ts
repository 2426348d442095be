/** More seeds of random faults, and the situations that single traits must keep reaching. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSeeds } from '../seeds/seed-suite.ts';

const preset = 'plain';

describe('simulated clusters under faults', () => {
  it('plain -> all rules hold, and all members recover', async () => {
    await runSeeds({ preset }, [33, 200]);
  });

  it('AUTH-I4: users or roles change while writes are in flight -> no user exceeds its permissions', async () => {
    const figures = await runSeeds({ preset: 'auth' }, [1, 12], ['reads in threads']);
    assert.ok(figures.of('writes with an old auth revision') > 10);
    assert.ok(figures.of('calls denied') > 500);
    assert.ok(figures.of('calls allowed') > 500);
  });

  it('CORRUPT-I2: periodic corruption checks -> no alarm', async () => {
    let compared = 0;
    const print = (line: string): void => {
      if (line.includes('finished peer corruption check')) compared++;
      assert.doesNotMatch(line, /must match|must be less than|hash mismatch/);
    };
    await runSeeds({ preset, traits: { compares: [true] }, print }, [1, 10]);
    assert.ok(compared >= 10);
  });

  it('NODE-I25: crashes and snapshots meet a write that is partly applied', async () => {
    const situations = ['crashes in a suspended write', 'snapshots in a suspended write'];
    await runSeeds({ preset, traits: { sliced: [true] } }, [1, 1], situations);
  });

  it('THREAD-I1: three connection threads -> linearizable', async () => {
    const figures = await runSeeds({ preset, traits: { threads: [3] } }, [1, 25]);
    assert.ok(figures.of('reads in threads') > 500);
  });

  it('mixed -> all rules hold, and all members recover', async () => {
    await runSeeds({}, [1, 60]);
  });
});
