/**
 * `npm run mutants`: switches off one safety line after the other, and has the simulator find out.
 * Names pick some of them. Exits with 1 when a mutant survives, or when it is found by a seed that
 * fails without it, too.
 */

import { parseArgs } from 'node:util';
import { ROOT } from '../support/project.ts';
import type { Mutant, MutantTest } from './mutant.ts';
import { MutantBuild } from './mutant-build.ts';
import { MUTANTS } from './mutants.ts';
import { type Failure, firstFailure, type Seeds, testFailure } from './search.ts';

/** Enough to tell what failed; `npm run sim` tells all. */
const WHY_CHARACTERS_MAX = 160;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '2000' },
    from: { type: 'string', default: '1' },
  },
});

const from = Number(values.from);
const to = from + Number(values.seeds);
const unknown = positionals.filter((name) => MUTANTS.every((mutant) => mutant.name !== name));
if (unknown.length > 0) {
  console.error(`no such mutant: ${unknown.join(', ')}`);
  process.exit(1);
}

/** Whether each test passes without a mutant. Many mutants share one. */
const passing = new Map<MutantTest, boolean>();

console.log('mutant | first failing seed | seeds run | what failed');
console.log('--- | --- | --- | ---');
for (const mutant of MUTANTS) {
  if (positionals.length > 0 && !positionals.includes(mutant.name)) continue;
  const failure = await search(mutant);
  const isFound = failure !== undefined && (await passesWithoutMutant(mutant, failure));
  if (!isFound) process.exitCode = 1;
  console.log(row(mutant, failure, isFound));
}

async function search(mutant: Mutant): Promise<Failure | undefined> {
  const build = new MutantBuild(mutant);
  try {
    if (mutant.test === undefined)
      return await firstFailure(build.folder, seedsOf(mutant, from, to));
    const why = testFailure(build.folder, mutant.test);
    return why === undefined ? undefined : { seed: from, why };
  } finally {
    build.remove();
  }
}

async function passesWithoutMutant(mutant: Mutant, { seed }: Failure): Promise<boolean> {
  const { test } = mutant;
  if (test !== undefined) {
    if (!passing.has(test)) passing.set(test, testFailure(ROOT, test) === undefined);
    return passing.get(test) === true;
  }
  const seeds = seedsOf(mutant, seed, seed + 1);
  return (await firstFailure(ROOT, seeds)) === undefined;
}

function seedsOf(mutant: Mutant, first: number, end: number): Seeds {
  return { from: first, to: end, kind: mutant.preset ?? 'plain' };
}

function row({ name, test }: Mutant, failure: Failure | undefined, isFound: boolean): string {
  if (failure === undefined) return `${name} | SURVIVES | ${test?.file ?? to - from} |`;
  const { seed } = failure;
  const why = failure.why.slice(0, WHY_CHARACTERS_MAX);
  const what = isFound ? why : `FAILS WITHOUT IT, TOO: ${why}`;
  if (test !== undefined) return `${name} | - | ${test.file} | ${what}`;
  return `${name} | ${seed} | ${seed - from + 1} | ${what}`;
}
