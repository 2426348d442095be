/** `npm run sim`: runs simulations of whole clusters by seed, and prints what they came to. */

import { parseArgs } from 'node:util';
import { Figures } from './cluster/figures.ts';
import { watchCoverage } from './gaps/unreached-code.ts';
import type { Preset } from './run/presets.ts';
import type { Choices } from './run/traits.ts';

const coverage = process.argv.includes('--coverage') ? await watchCoverage() : undefined;
const { PRESETS } = await import('./run/presets.ts');
const { commandOf, simulate } = await import('./run/simulate.ts');
const { missingPairs } = await import('./gaps/mechanisms.ts');
const NAMES = Object.keys(PRESETS) as Preset[];

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    seeds: { type: 'string', default: '1' },
    from: { type: 'string', default: '1' },
    members: { type: 'string' },
    threads: { type: 'string' },
    traits: { type: 'string', default: '{}' },
    compare: { type: 'boolean', default: false },
    ...Object.fromEntries(NAMES.map((name) => [name, { type: 'boolean' }] as const)),
    all: { type: 'boolean', default: false },
    coverage: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
  },
});

const first = Number(values.seed ?? values.from);
const count = Number(values.seeds);
const traits: Choices = {
  ...JSON.parse(values.traits),
  ...(values.members !== undefined && { founders: [Number(values.members)] }),
  ...(values.threads !== undefined && { threads: [Number(values.threads)] }),
  ...(values.compare && { compares: [true] }),
};
const print = values.trace ? (line: string): void => console.log(line) : undefined;

const chosen = NAMES.filter((name) => values.all || name in values);

/** Of the seed that runs now: what nobody catches must name it. */
let current = '';
process.on('unhandledRejection', (error) => {
  console.error(`${current}: unhandled rejection`, error);
  process.exit(1);
});

const figures = new Figures();
const failures: string[] = [];
const startMs = performance.now();
seeds: for (let seed = first; seed < first + count; seed++) {
  for (const preset of chosen.length === 0 ? (['mixed'] as const) : chosen) {
    current = commandOf({ seed, preset, traits });
    try {
      const report = await simulate({ seed, preset, traits, print });
      figures.addAll(report.figures);
      if (count === 1) console.log(`seed ${seed}: trace ${report.digest}`);
    } catch (error) {
      failures.push(`${preset} ${seed}`);
      console.error(`seed ${seed} failed; rerun: ${current}`);
      console.error(error);
      process.exitCode = 1;
      if (!values['keep-going']) break seeds;
    }
  }
}
if (coverage !== undefined) {
  for (const line of missingPairs()) console.log(`never together: ${line}`);
  for (const line of await coverage()) console.log(line);
}
for (const line of figures.lines()) console.log(line);
console.log(`seconds: ${((performance.now() - startMs) / 1000).toFixed(1)}`);
if (failures.length > 0) console.log(`failed: ${failures.join(', ')}`);
