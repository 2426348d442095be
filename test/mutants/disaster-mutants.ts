/** The safeguards against an operator's mistakes after a disaster. */
import type { Mutant } from './mutant.ts';

const LOG_TAIL = 'src/server/member/catch-up/log-tail.ts';
const CHECK = 'src/server/member/divergence/divergence-check.ts';
const JUDGE = 'src/server/member/divergence/judge.ts';

/** A log without a request passes as proof, if its first index meets `condition`. */
const provesWithoutRequest = (condition: string) => ({
  file: LOG_TAIL,
  text: '!entries.some(isRequest)',
  replacement: `!(${condition} || entries.some(isRequest))`,
  moreEdits: [
    { file: LOG_TAIL, text: 'let hasRequest = false;', replacement: 'let hasRequest = true;' },
  ],
});

const MUTANTS: readonly Mutant[] = [
  {
    name: 'replays-onto-restored-data',
    ...provesWithoutRequest('base.index > 0'),
    breaks: 'replays the WAL on top of the data of a member that was restored alone',
  },
  {
    name: 'replays-without-restored-data',
    ...provesWithoutRequest('base.index === 0'),
    breaks: "replays a restored cluster's WAL to a member that has bootstrapped empty",
  },
  {
    name: 'never-reports-mismatch',
    file: CHECK,
    text: 'this.differing.size === 0 || this.isDiverged',
    replacement: 'true',
    breaks: 'is silent about a difference that no quorum decides',
  },
  {
    name: 'compares-only-at-start',
    file: CHECK,
    text: 'clock.monotonicMs() + COMPARE_INTERVAL_MS',
    replacement: 'Infinity',
    breaks: 'keeps serving when the quorum that differs from it returns later',
  },
  {
    name: 'serves-before-comparison',
    file: CHECK,
    text: 'this.whenCompared(resolve);',
    replacement: 'resolve();',
    breaks: 'serves a diverged state until its first comparison',
  },
  {
    name: 'stops-without-quorum',
    file: JUDGE,
    text: '(opponents ?? [])',
    replacement: '(opponents ?? differing)',
    breaks: 'stops serving because any one peer differs',
  },
  {
    name: 'diverged-never-campaigns',
    file: 'src/raft/election.ts',
    text: '(state.avoidsLeadership && !state.hasBlockedCandidate)',
    replacement: 'state.avoidsLeadership',
    breaks: 'leaves a quorum without a leader when only the diverged member can win',
  },
];

export const DISASTER_MUTANTS: readonly Mutant[] = MUTANTS.map((mutant) => ({
  ...mutant,
  needsDisaster: true,
}));
