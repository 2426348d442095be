/** The conditions of decision 0025: when a write is proposed again, and when a leader is forgotten. */
import type { Edit, Mutant } from './mutant.ts';

const NODE = 'src/server/member/node';
const LOST = `${NODE}/lost-proposals.ts`;
const PENDING = `${NODE}/pending-proposals.ts`;
const RAFT = 'src/raft/proposals.ts';
const THREAD_PUTS = 'src/server/api/relayed/thread-puts.ts';
const TERM_CHECK = 'if (isBound && message.term !== state.term) return;';

/** Runs `statement` in each turn, before lost writes are proposed. */
function beforeOffer(statement: string): Edit {
  const text = 'lost.offerTo(raft,';
  return { file: `${NODE}/member-node.ts`, text, replacement: `${statement} ${text}` };
}

const REPETITIONS: readonly Mutant[] = [
  {
    name: 'ignores-bound-term',
    file: RAFT,
    text: TERM_CHECK,
    replacement: '',
    breaks: 'the leader of a later term appends a delayed proposal',
  },
  {
    name: 'forwards-bound',
    file: RAFT,
    text: TERM_CHECK,
    replacement: `if (role.name === 'leader') ${TERM_CHECK}`,
    moreEdits: [
      { file: RAFT, text: 'if (!isBound) forwardToLeader', replacement: 'forwardToLeader' },
    ],
    breaks: 'a deposed leader forwards a bound proposal to its successor',
  },
  {
    name: 'repeats-before-applying',
    ...beforeOffer('lost.termStarted(raft.term);'),
    breaks: 'a write is repeated as soon as a later term is known',
  },
  {
    name: 'repeats-in-same-term',
    file: LOST,
    text: 'write.boundTerm >= term',
    replacement: 'write.boundTerm > term',
    breaks: 'a write is repeated when the first entry of its own term is applied',
  },
  {
    name: 'repeats-own-entry-early',
    ...beforeOffer('lost.termStarted(raft.term, true);'),
    moreEdits: [
      {
        file: LOST,
        text: 'termStarted(term: Term)',
        replacement: 'termStarted(term: Term, isEarly)',
      },
      {
        file: LOST,
        text: 'write.boundTerm >= term',
        replacement: 'write.boundTerm >= term || (isEarly && write.entryTerm !== write.boundTerm)',
      },
    ],
    breaks: 'a deposed leader repeats an entry that its successor may still commit',
  },
  {
    name: 'repeats-after-snapshot',
    file: 'src/server/member/member.ts',
    text: 'this.#parts.lost.entriesSkipped();',
    replacement: '',
    breaks: 'a write that a snapshot includes is repeated',
  },
  {
    name: 'repeats-outgrown',
    file: 'src/server/member/assemble-member.ts',
    text: 'lost.applied(request.id);',
    replacement: '',
    breaks: 'an applied write that waits for the NOSPACE alarm is repeated',
  },
  {
    name: 'repeats-unbound',
    file: PENDING,
    text: 'boundTerm = outcome.term',
    replacement: 'boundTerm = raft.term',
    breaks: 'a write that went to a leader without the feature is repeated',
  },
  {
    name: 'binds-for-any-peer',
    file: `${NODE}/member-node.ts`,
    text: 'transport.supportsFailover(raft.leader)',
    replacement: 'true',
    breaks: 'a leader without the feature gets a bound proposal, and ignores its term',
  },
  {
    name: 'repeats-cancelled',
    file: LOST,
    text: '!isCallOver(call)',
    replacement: 'call.timeoutMs !== 0',
    breaks: 'the write of a cancelled call is repeated',
  },
  {
    name: 'repeats-past-deadline',
    file: `${NODE}/local-proposals.ts`,
    text: ' || timeoutMs === 0',
    replacement: '',
    breaks: 'a write is repeated between its deadline and the cancellation of its call',
  },
  {
    name: 'thread-repeats-cancelled',
    file: THREAD_PUTS,
    text: ' || isCallOver(call)',
    replacement: '',
    breaks: 'a connection thread repeats the put of a call that is over',
  },
  {
    name: 'thread-repeats-unproven',
    file: THREAD_PUTS,
    text: 'result.message !== LOST || ',
    replacement: '',
    breaks: 'a connection thread repeats a put whose outcome is unknown, under a new request ID',
  },
  {
    name: 'repeats-own-write',
    file: LOST,
    text: ' || write.call === undefined',
    replacement: '',
    moreEdits: [
      {
        file: LOST,
        text: 'call !== undefined && !isCallOver(call)',
        replacement: '!isCallOver(call ?? {})',
      },
      { file: PENDING, text: 'canBind && this.#hasCall(0)', replacement: 'canBind' },
    ],
    breaks: 'a write of the member itself, such as an alarm, is repeated',
  },
  {
    name: 'repeats-leader-decision',
    file: `${NODE}/proposals.ts`,
    text: 'waiters.join(new LocalRequest(',
    replacement:
      '((write) => waiters.join(Object.assign(write, { call: {}, boundTerm: target.term })))(new LocalRequest(',
    breaks: 'a deposed leader repeats a lease expiry',
  },
  {
    name: 'repeats-conf-change',
    file: `${NODE}/conf-change-proposals.ts`,
    text: 'this.#inFlightId = id;',
    replacement: '[this.#inFlightId, this.last, this.term] = [id, change, raft.term];',
    moreEdits: [
      {
        file: `${NODE}/conf-change-proposals.ts`,
        text: 'while (!this.#waiters',
        replacement:
          'if (this.#waiters.has(this.#inFlightId) && raft.termOf(raft.appliedIndex) > this.term) this.#tryPropose({ change: this.last, refusal() {} }, raft); while (!this.#waiters',
      },
    ],
    breaks: 'a membership change is repeated in a later term',
  },
];

const LIVENESS: readonly Mutant[] = [
  {
    name: 'forgets-without-pre-vote',
    file: 'src/raft/election.ts',
    text: ' || !state.options.preVote) return false;',
    replacement: ') return false;',
    breaks: "one follower's firewall deposes a healthy leader",
  },
  {
    name: 'revokes-before-predecessors',
    file: 'src/server/api/lease.ts',
    text: 'member.leadership.afterPredecessors(() => done(outcome))',
    replacement: 'done(outcome)',
    breaks: 'a leader that was falsely reported gone renews a lease after its revocation',
  },
  {
    name: 'reads-not-retried',
    file: `${NODE}/reads.ts`,
    text: 'this.failedRounds++;',
    replacement:
      "this.#fail(this.#rounds.pop().reads, new ServerError('SERVER_LEADER_CHANGED', 'leader changed'));",
    breaks: 'a read fails at a leader change',
  },
  {
    name: 'writes-not-repeated',
    file: 'src/server/member/assemble-member.ts',
    text: 'lost.termStarted(term);',
    replacement: '',
    breaks: 'a write that went to a failed leader times out',
  },
];

export const FAILOVER_MUTANTS: readonly Mutant[] = [
  ...REPETITIONS.map((mutant) => ({ ...mutant, isAboutFailover: true })),
  ...LIVENESS.map((mutant) => ({ ...mutant, isAboutLiveness: true })),
];
