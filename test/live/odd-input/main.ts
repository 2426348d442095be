/** `npm run odd-input -- --seed N --minutes N`: runs seed after seed, until one fails or the time is up. */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { runSeed, titleOf } from './run-seed.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    minutes: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '5' },
  },
});
let seed = Number(values.seed ?? Date.now() % 2 ** 30);
const [minutes, rounds] = [Number(values.minutes), Number(values.rounds)];
assert.ok(rounds >= 1, '--rounds must be at least 1');
assert.ok(Number.isInteger(seed) && seed >= 0, '--seed must be a whole number');
assert.ok(minutes >= 0, '--minutes must be a number; 0 runs one seed');

const endMs = performance.now() + minutes * 60_000;
do {
  console.log(titleOf(seed));
  console.log(`  ${await runSeed(seed++, rounds)}`);
} while (performance.now() < endMs);
