/** A preset weights the episodes and the traits of a run. Each name is a flag of `npm run sim`. */

import { BACKUP_ACTS } from '../acts/backup-acts.ts';
import { DISK_ACTS } from '../acts/disk-acts.ts';
import { DIVERGENCE_ACTS } from '../acts/divergence-acts.ts';
import { HEALING_ACTS } from '../acts/healing-acts.ts';
import { IDENTITY_ACTS } from '../acts/identity-acts.ts';
import { UNDO_ACT } from '../acts/undo-act.ts';
import { DISASTER, TIE } from '../disaster/episode.ts';
import { FAILOVERS } from '../failover/episode.ts';
import { ALL_PAUSED } from '../liveness/all-paused.ts';
import { LIVENESS_EPISODES } from '../liveness/episodes.ts';
import { PLANNED_CHANGES } from '../planned/episodes.ts';
import { REDIRECT_EPISODES } from '../redirect/episodes.ts';
import type { Episode } from './episode.ts';
import { FAULT_EPISODES } from './fault-episodes.ts';
import { SLOW_READS } from './slow-reads.ts';
import type { Choices } from './traits.ts';

export interface Weights {
  /** One episode is drawn from each list, in which a list of variants counts once. */
  readonly episodes: readonly (readonly (readonly Episode[])[])[];
  /** Where no episode needs something else. */
  readonly traits?: Choices;
}

const MEMBER_ACTS = [...DISK_ACTS, ...IDENTITY_ACTS, ...DIVERGENCE_ACTS, UNDO_ACT];
const ANY = [
  FAULT_EPISODES,
  FAULT_EPISODES,
  [SLOW_READS],
  MEMBER_ACTS,
  BACKUP_ACTS,
  HEALING_ACTS,
  LIVENESS_EPISODES,
  [ALL_PAUSED],
  [FAILOVERS],
  REDIRECT_EPISODES,
  PLANNED_CHANGES,
  [DISASTER],
];

const FEW_EXTRAS: Choices = { backup: [false], auth: [false], v2: [false], reclaims: [false] };
/** Spends the CPU time on the episodes themselves. */
const BARE: Choices = {
  ...FEW_EXTRAS,
  clients: [false],
  compares: [false],
  cramped: [false],
  sliced: [false],
  rowFiles: ['none'],
  healing: ['none'],
  replication: ['default'],
  log: ['default'],
  invariantsMs: [1000],
};
const BACKED_UP: Choices = { ...BARE, backup: [true], log: ['short'] };

export const PRESETS = {
  mixed: { episodes: [ANY, ANY, ANY], traits: { invariantsMs: [300] } },
  plain: { episodes: [[FAULT_EPISODES.slice(1)]], traits: FEW_EXTRAS },
  reads: {
    episodes: [[[SLOW_READS]]],
    traits: { ...FEW_EXTRAS, founders: [1, 1, 3], sliced: [false, true], invariantsMs: [300] },
  },
  auth: { episodes: [[FAULT_EPISODES]], traits: { auth: [true], clients: [false] } },
  'self-healing': {
    episodes: [[DIVERGENCE_ACTS], [DISK_ACTS], ...HEALING_ACTS.map((act) => [[act]])],
    traits: BACKED_UP,
  },
  operator: {
    episodes: [[MEMBER_ACTS], [MEMBER_ACTS], [BACKUP_ACTS], [BACKUP_ACTS]],
    traits: BACKED_UP,
  },
  liveness: { episodes: [[LIVENESS_EPISODES]], traits: BARE },
  paused: { episodes: [[[ALL_PAUSED]]], traits: BARE },
  failover: {
    episodes: [[[FAILOVERS]]],
    traits: {
      ...BARE,
      log: ['tiny'],
      electionTicks: [3, 4, 5],
      sendsOlderEntries: [false],
      distanceMs: [0],
    },
  },
  redirect: { episodes: [[REDIRECT_EPISODES]], traits: BARE },
  planned: { episodes: [[PLANNED_CHANGES]], traits: BARE },
  disaster: {
    episodes: [[[DISASTER]]],
    traits: { ...BARE, healing: ['none', 'none', 'none', 'repair'] },
  },
  tie: { episodes: [[[TIE]]], traits: BARE },
} satisfies Record<string, Weights>;

export type Preset = keyof typeof PRESETS;
