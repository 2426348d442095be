/** The conditions of decision 0025: when a write is proposed again, and when a leader is forgotten. */
import type { Edit, Mutant } from './mutant.ts';

const NODE = 'src/member/runtime/node';
const WRITE = 'src/member/runtime/writes/write.ts';
const WRITES = 'src/member/runtime/writes/writes.ts';
const RAFT = 'src/raft/proposals.ts';
const THREAD_PUTS = 'src/member/api/relayed/thread-puts.ts';
const TERM_CHECK = 'if (isBound && message.term !== state.term) return;';

/** For a mutant that looks for lost writes in each turn, which must not schedule the next one. */
const NO_WAKE: Edit = {
  file: WRITES,
  text: '...this.#queue];\n    this.#ports.wake();',
  replacement: '...this.#queue];',
};

/** Runs `statement` in each turn, before lost writes are proposed. */
function beforeOffer(statement: string): Edit {
  const text = 'proposeQueued(): void {\n    const ports = this.#ports;';
  return { file: WRITES, text, replacement: `${text} ${statement}` };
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
    ...beforeOffer('this.#requeueLost(ports.raft.term);'),
    moreEdits: [NO_WAKE],
    breaks: 'a write is repeated as soon as a later term is known',
  },
  {
    name: 'repeats-in-same-term',
    file: WRITES,
    text: 'write.term < term',
    replacement: 'write.term <= term',
    breaks: 'a write is repeated when the first entry of its own term is applied',
  },
  {
    name: 'repeats-own-entry-early',
    ...beforeOffer('this.#requeueLost(ports.raft.term, true);'),
    moreEdits: [
      NO_WAKE,
      {
        file: WRITES,
        text: '#requeueLost(term: Term)',
        replacement: '#requeueLost(term: Term, isEarly)',
      },
      {
        file: WRITES,
        text: 'write.term < term',
        replacement: 'write.term < term && (!isEarly || write.isOwn)',
      },
      {
        file: WRITES,
        text: 'write.term = outcome.term;',
        replacement: "write.term = outcome.term; write.isOwn = outcome.kind === 'appended';",
      },
    ],
    breaks: 'a deposed leader repeats an entry that its successor may still commit',
  },
  {
    name: 'repeats-after-snapshot',
    file: WRITES,
    text: "write.enter('unprovable');",
    replacement: ';',
    breaks: 'a write that a snapshot includes is repeated',
  },
  {
    name: 'repeats-outgrown',
    file: 'src/member/runtime/state/apply-events.ts',
    text: 'const respond = writes.applied(id);',
    replacement: 'const respond = (outcome) => writes.applied(id)?.(outcome);',
    breaks: 'an applied write that waits for the NOSPACE alarm is repeated',
  },
  {
    name: 'repeats-unbound',
    file: WRITES,
    text: 'outcome.term !== 0 && ',
    replacement: '',
    breaks: 'a write that went to a leader without the feature is repeated',
  },
  {
    name: 'binds-for-any-peer',
    file: WRITES,
    text: ' && supportsFailover(raft.leader)',
    replacement: '',
    breaks: 'a leader without the feature gets a bound proposal, and ignores its term',
  },
  {
    name: 'repeats-cancelled',
    file: WRITE,
    text: 'isCallOver(call))',
    replacement: 'call.timeoutMs === 0)',
    breaks: 'the write of a cancelled call is repeated',
  },
  {
    name: 'repeats-past-deadline',
    file: WRITE,
    text: ' || timeoutMs === 0',
    replacement: '',
    breaks: 'a write is repeated between its deadline and the cancellation of its call',
  },
  {
    name: 'thread-repeats-cancelled',
    file: THREAD_PUTS,
    text: 'if (isCallOver(call))',
    replacement: 'if (false)',
    breaks: 'a connection thread repeats the put of a call that is over',
  },
  {
    name: 'thread-repeats-unproven',
    file: 'src/member/api/relayed/put-bundle.ts',
    text: 'NOT_APPLIED.has(outcome.error.code)',
    replacement: 'true',
    breaks: 'a connection thread repeats a put whose outcome is unknown, under a new request ID',
  },
  {
    name: 'repeats-own-write',
    file: WRITES,
    text: 'writes[0]?.call !== undefined && ',
    replacement: '',
    moreEdits: [
      {
        file: WRITES,
        text: 'write.call !== undefined ?',
        replacement: "write.kind !== 'leaseRevoke' ?",
      },
    ],
    breaks: 'a write of the member itself, such as an alarm, is repeated',
  },
  {
    name: 'repeats-leader-decision',
    file: WRITES,
    text: 'write.call !== undefined ?',
    replacement: "(write.call !== undefined || write.kind === 'leaseRevoke') ?",
    breaks: 'a deposed leader repeats a lease expiry',
  },
  {
    name: 'repeats-conf-change',
    file: WRITES,
    text: 'if (first?.write.isUnsent !== true) return;',
    replacement:
      "if (first?.write.state === 'proposed' && first.write.term < raft.term) first.write.enter('lost'); if (first?.write.isUnsent !== true) return;",
    breaks: 'a membership change is repeated as soon as a later term is known',
  },
];

const LIVENESS: readonly Mutant[] = [
  {
    name: 'forgets-without-pre-vote',
    file: 'src/raft/election.ts',
    text: 'if (!state.options.preVote && !isRemoved) return false;',
    replacement: '',
    breaks: "one follower's firewall deposes a healthy leader",
  },
  {
    name: 'reads-not-retried',
    file: `${NODE}/reads.ts`,
    text: 'this.failedRounds++;',
    replacement:
      "this.#fail(this.#unconfirmed.pop().reads, new ServerError('SERVER_TIMEOUT', 'request timed out'));",
    breaks: 'a read fails at a leader change',
  },
  {
    name: 'writes-not-repeated',
    file: WRITES,
    text: 'this.#requeueLost(term)',
    replacement: 'term',
    breaks: 'a write that went to a failed leader times out',
  },
];

export const FAILOVER_MUTANTS: readonly Mutant[] = [
  ...REPETITIONS.map((mutant) => ({ ...mutant, preset: 'failover' as const })),
  ...LIVENESS.map((mutant) => ({ ...mutant, preset: 'liveness' as const })),
];
