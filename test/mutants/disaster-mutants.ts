/** The safeguards against an operator's mistakes after a disaster. */
import type { Mutant } from './mutant.ts';

const LOG_TAIL = 'src/member/runtime/catch-up/log-tail.ts';
const CHECK = 'src/member/runtime/divergence/divergence-check.ts';
const KEEPER = 'src/member/runtime/divergence/verdict-keeper.ts';
const JUDGE = 'src/member/runtime/divergence/judge.ts';
const CATCH_UP = 'src/member/runtime/catch-up';
const LEADERSHIP = 'src/member/runtime/leadership';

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
    file: KEEPER,
    text: 'differing.size === 0 || isDiverged',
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
    text: 'return this.firstComparison.settled;',
    replacement: 'return Promise.resolve();',
    breaks: 'serves a diverged state until its first comparison',
  },
  {
    name: 'stops-without-quorum',
    file: JUDGE,
    text: '(winners ?? [])',
    replacement: '(winners ?? differing)',
    breaks: 'stops serving because any one peer differs',
  },
  {
    name: 'diverged-never-campaigns',
    file: 'src/raft/election.ts',
    text: '(state.avoidsLeadership && !isNeeded)',
    replacement: 'state.avoidsLeadership',
    breaks: 'leaves a quorum without a leader when only the diverged member can win',
  },
  {
    name: 'copy-outvotes',
    file: CHECK,
    text: 'isCopy: this.#isCopy',
    replacement: 'isCopy: false',
    breaks: 'counts a snapshot of a diverged member as a second vote',
  },
  {
    name: 'summaries-end-verdict',
    file: 'src/member/runtime/divergence/verdict.ts',
    text: "evidence === 'hashes' && isConfirmed",
    replacement: "(evidence === 'hashes' || isOutvoted(verdict)) && isConfirmed",
    breaks: 'serves again when a compare-and-swap has made the summaries equal',
  },
  {
    name: 'verdict-not-kept',
    file: CHECK,
    text: 'this.keeper.load();',
    replacement: '',
    breaks: 'serves an outvoted state after a restart',
  },
  {
    name: 'outvoted-withholds-log',
    file: `${CATCH_UP}/wal-catch-up.ts`,
    text: 'snapshotBytes() : Infinity',
    replacement: 'snapshotBytes() : this.#ports.snapshotBytes()',
    breaks: 'prefers a snapshot that it must not send, so that no member serves',
  },
  {
    name: 'snapshot-destroys-evidence',
    file: `${CATCH_UP}/snapshot-hold.ts`,
    text: "trust === 'trusted'",
    replacement: "trust === 'trusted' || trust === 'tied'",
    breaks: 'overwrites the member that could break a tie',
  },
  {
    name: 'outvoted-cannot-vote',
    file: 'src/member/runtime/health/peer-health.ts',
    text: 'return this.report.diskWaitMs;',
    replacement: 'return this.report.waitMs;',
    breaks: "keeps a hung leader whose successor needs an outvoted member's vote",
  },
  {
    name: 'priority-ignores-mismatch',
    file: `${LEADERSHIP}/succession.ts`,
    text: "trust === 'mayHaveDiverged' && urgency !== 'optional'",
    replacement: "trust === 'mayHaveDiverged'",
    moreEdits: [
      {
        file: `${LEADERSHIP}/leader-priority.ts`,
        text: "trust !== 'trusted'",
        replacement: "trust === 'outvoted'",
      },
    ],
    breaks: 'gives leadership to a member that is known to differ',
  },
];

export const DISASTER_MUTANTS: readonly Mutant[] = MUTANTS.map((mutant) => ({
  ...mutant,
  preset: 'disaster',
}));
