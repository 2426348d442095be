/** `npm run sim`: runs simulations of whole clusters by seed, and prints what they came to. */

import { parseArgs } from 'node:util';
import { simulateAuth } from './cluster/auth-simulation.ts';
import { Figures } from './cluster/figures.ts';
import { simulateOperator } from './cluster/operator-simulation.ts';
import { simulateSelfHealing } from './cluster/self-healing-simulation.ts';
import { simulate } from './cluster/simulation.ts';
import { simulateDisaster } from './disaster/disaster-simulation.ts';
import { simulateFailover } from './failover/failover-simulation.ts';
import { simulateLiveness } from './liveness/liveness-simulation.ts';
import { simulateRedirection } from './redirect/redirect-simulation.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    seeds: { type: 'string', default: '1' },
    from: { type: 'string', default: '1' },
    members: { type: 'string' },
    threads: { type: 'string', default: '0' },
    compare: { type: 'boolean', default: false },
    auth: { type: 'boolean', default: false },
    'self-healing': { type: 'boolean', default: false },
    operator: { type: 'boolean', default: false },
    liveness: { type: 'boolean', default: false },
    failover: { type: 'boolean', default: false },
    redirect: { type: 'boolean', default: false },
    disaster: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
  },
});

const first = Number(values.seed ?? values.from);
const count = Number(values.seeds);
const members = values.members === undefined ? undefined : Number(values.members);
const threads = Number(values.threads);
const print = values.trace ? (line: string): void => console.log(line) : undefined;

let run = simulate;
if (values.auth) run = simulateAuth;
if (values['self-healing']) run = simulateSelfHealing;
if (values.operator) run = simulateOperator;
if (values.liveness) run = simulateLiveness;
if (values.failover) run = simulateFailover;
if (values.redirect) run = simulateRedirection;
if (values.disaster) run = simulateDisaster;

/** Of the seed that runs now: what nobody catches must name it. */
let current = first;
process.on('unhandledRejection', (error) => {
  console.error(`seed ${current}: unhandled rejection`, error);
  process.exit(1);
});

const figures = new Figures();
const failures: number[] = [];
const startMs = performance.now();
for (let seed = first; seed < first + count; seed++) {
  current = seed;
  try {
    const report = await run({ seed, members, print, threads, comparesStates: values.compare });
    figures.addAll(report.figures);
    if (count === 1) console.log(`seed ${seed}: trace ${report.digest}`);
  } catch (error) {
    failures.push(seed);
    const kind = (
      [
        'compare',
        'auth',
        'self-healing',
        'operator',
        'liveness',
        'failover',
        'redirect',
        'disaster',
      ] as const
    )
      .map((name) => (values[name] ? ` --${name}` : ''))
      .join('');
    console.error(
      `seed ${seed} failed; rerun: npm run sim -- --seed ${seed}${kind} --threads ${threads} --trace`,
    );
    console.error(error);
    process.exitCode = 1;
    if (!values['keep-going']) break;
  }
}
for (const line of figures.lines()) console.log(line);
console.log(`seconds: ${((performance.now() - startMs) / 1000).toFixed(1)}`);
if (failures.length > 0) console.log(`failed: ${failures.join(' ')}`);
