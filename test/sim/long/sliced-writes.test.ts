/** The seeds with tiny slices must keep reaching the faults that they are there for. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Figures } from '../cluster/figures.ts';
import { simulate } from '../cluster/simulation.ts';

const KINDS = ['crashes in a suspended write', 'snapshots in a suspended write'];

it('NODE-I25: seeds 2, 7 … 197 cover crashes and snapshots while a write is partly applied', async (t) => {
  const figures = new Figures();
  const missing = (): string[] => KINDS.filter((kind) => figures.of(kind) === 0);
  for (let seed = 2; seed < 200 && missing().length > 0; seed += 5) {
    figures.addAll((await simulate({ seed })).figures);
  }
  assert.deepEqual(missing(), []);
  t.diagnostic(`after ${figures.of('seeds')} seeds`);
});
