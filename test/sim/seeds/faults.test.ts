/** Clusters under random faults, and with all mechanisms at once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulate } from '../run/simulate.ts';
import { runSeeds } from './seed-suite.ts';

const SITUATIONS = ['catch-ups from the WAL', 'holders of locks', 'listed keys of leases'];

describe('simulated clusters', () => {
  it('plain -> all rules hold, and all members recover', () =>
    runSeeds({ preset: 'plain' }, [1, 32], SITUATIONS).then(() => undefined));

  it('MVCC-I5: writes and compactions overtake slow reads -> each read sees one revision', async () => {
    await runSeeds({ preset: 'reads' }, [1, 6]);
  });

  it('mixed -> all rules hold, and all members recover', async () => {
    await runSeeds({ traits: { auth: [true], v2: [true] } }, [1, 6], ['v2 writes', 'calls denied']);
  });

  it('a seed, run twice -> the same trace, unlike that of any other seed', async () => {
    const digests = new Set<string>();
    const presets = ['plain', 'plain', 'mixed', 'liveness', 'failover', 'disaster'] as const;
    for (const [seed, preset] of presets.entries()) {
      const lines: string[] = [];
      const { digest } = await simulate({ seed, preset, print: (line) => lines.push(line) });
      let at = 0;
      const print = (line: string): void => assert.equal(line, lines[at++], `line ${at}`);
      assert.equal((await simulate({ seed, preset, print })).digest, digest);
      digests.add(digest);
    }
    assert.equal(digests.size, presets.length);
  });
});
