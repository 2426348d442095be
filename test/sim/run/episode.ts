/** An episode begins with a healthy cluster, and leaves one that recovers once its faults have ended. */

import type { Run } from './run.ts';
import type { Choices } from './traits.ts';
import { USUAL_LIMITS } from './traits.ts';

export interface Episode {
  readonly name: string;
  /** What the episode and its rules assume. The seed draws all other traits freely. */
  readonly needs?: Choices;
  /** Of the run's clients; `light` by default. With `own` they pause, and no machine restarts by itself. */
  readonly load?: 'full' | 'light' | 'own';
  /** Episodes that change the membership follow those that do not. Only one may break Raft's assumptions, last. */
  readonly changes?: 'membership' | 'history';
  run(run: Run): Promise<void>;
}

/** Time limits are derived for members that are close together, and have no other cause for a delay or a transfer. */
export const PREDICTABLE: Choices = {
  founders: [3, 3, 5],
  distanceMs: [0],
  priorities: [false],
  slowDiskThresholdMs: [0],
  replication: ['default'],
  reclaims: [false],
};

/** The cluster that an operator's acts are written for. */
export const SELF_HEALING: Choices = {
  ...USUAL_LIMITS,
  founders: [3, 3, 3, 5],
  electionTicks: [10],
  preVote: [true],
  strictReconfigCheck: [true],
  healing: ['repair', 'repair', 'repair', 'rejoin'],
  promotes: [true],
  rowFiles: ['none'],
};

export function episodesOf(
  common: Omit<Episode, 'name' | 'run'>,
  runs: Record<string, Episode['run']>,
): Episode[] {
  return Object.entries(runs).map(([name, run]) => ({ ...common, name, run }));
}
