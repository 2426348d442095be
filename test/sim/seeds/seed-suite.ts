/** Simulations as tests. */

import assert from 'node:assert/strict';
import { Figures } from '../cluster/figures.ts';
import type { SimulationOptions } from '../run/simulate.ts';
import { commandOf, simulate } from '../run/simulate.ts';

/** Any change to the server shifts what each seed does, so a rare situation can take more seeds. */
const EXTRA_SEEDS_MAX = 180;

/** Runs the seeds `from` to `to`, and further ones until each of the figures `situations` is above 0. */
export async function runSeeds(
  options: Omit<SimulationOptions, 'seed'>,
  [from, to]: readonly [number, number],
  situations: readonly string[] = [],
): Promise<Figures> {
  const figures = new Figures();
  const print = (line: string): void => {
    if (/(?<!not) sending entries from the WAL$/.test(line))
      figures.add('catch-ups from the WAL', 1);
    if (line.includes('withholding a snapshot')) figures.add('snapshots withheld', 1);
    options.print?.(line);
  };
  const missing = (): string[] => situations.filter((name) => figures.of(name) === 0);
  for (let seed = from; seed <= to || missing().length > 0; seed++) {
    assert.ok(seed <= to + EXTRA_SEEDS_MAX, `never occurred: ${missing().join('; ')}`);
    const report = await simulate({ ...options, seed, print }).catch((cause: unknown) => {
      throw new TypeError(commandOf({ ...options, seed }), { cause });
    });
    figures.addAll(report.figures);
  }
  return figures;
}
