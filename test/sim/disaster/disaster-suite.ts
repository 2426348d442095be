/** Runs of the disaster simulation as a test. */
import assert from 'node:assert/strict';
import { Figures } from '../cluster/figures.ts';
import { simulateDisaster } from './disaster-simulation.ts';

const ACTS = [
  'restore a minority',
  'restore a majority',
  'restore all members',
  'restore while the others run',
  'restore while the others are stopped',
  'restore with the usual token',
  'restore with a new token',
  'restore from one snapshot',
  'restore from different snapshots',
  'start empty, with the cluster state new',
  'start empty, with the cluster state existing',
  'start with the volume from before a restore',
  'start with an older volume of this history',
  'start with an older volume of another history',
  'force with uncommitted entries',
  'force while the others run',
  'restart with --force-new-cluster left set',
  'start the members that were forced out',
  "interrupt a learner's catch-up",
  'leave a diverged member with the longest log',
  'write within the window',
  'write beyond the window',
  'move the leader',
  'restart members',
];
const OUTCOMES = ['converged', 'stopped by the check', 'reported', 'repaired', 'exited'];
const SITUATIONS = [
  ...ACTS.map((act) => `act: ${act}`),
  ...OUTCOMES.map((outcome) => `outcome: ${outcome}`),
  'entries applied beyond the window',
  'catch-ups from the WAL',
  'quorums that accepted a write',
];

/** Any change to the server shifts what each seed does, so a rare act can take more seeds. */
const EXTRA_SEEDS_MAX = 180;

/** Runs the seeds in [from, to), and further ones until every act and outcome has occurred. */
export async function runDisasters(from: number, to: number): Promise<void> {
  const figures = new Figures();
  const print = (line: string): void => {
    if (/(?<!not) sending entries from the WAL$/.test(line))
      figures.add('catch-ups from the WAL', 1);
  };
  const missing = (): string[] => SITUATIONS.filter((name) => figures.of(name) === 0);
  for (let seed = from; seed < to || missing().length > 0; seed++) {
    assert.ok(seed < to + EXTRA_SEEDS_MAX, `never occurred: ${missing().join('; ')}`);
    const report = await simulateDisaster({ seed, print }).catch((cause: unknown) => {
      throw new TypeError(`npm run sim -- --disaster --seed ${seed} --trace`, { cause });
    });
    figures.addAll(report.figures);
  }
}
