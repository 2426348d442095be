/** The safety lines of auto-repair; runs with an operator have to miss them. */
import type { Mutant } from './mutant.ts';

const SELF_HEALING = 'src/features/self-healing';
const DIVERGENCE = 'src/member/runtime/divergence';
const PROVENANCE = `${DIVERGENCE}/provenance.ts`;
const FIRST_START = 'src/member/first-start';

export const REPAIR_MUTANTS: readonly Mutant[] = [
  {
    name: 'bootstraps-on-silence',
    file: `${FIRST_START}/decide.ts`,
    text: 'const { running, proposal } = evidence;',
    replacement:
      'const { running, proposal } = evidence; if (evidence.empty.length > 0 && evidence.silent.length > 0) return create(situation, evidence, situation.plan.cluster);',
    breaks: 'wiped members bootstrap an empty cluster with the old IDs while the survivor is down',
  },
  {
    name: 'cluster-id-from-flags',
    file: `${FIRST_START}/empty-report.ts`,
    text: 'random.below(2 ** 32)',
    replacement: 'random.below(1)',
    breaks: 'lets a volume of an earlier install take part in raft',
  },
  {
    name: 'short-timeouts',
    file: `${FIRST_START}/first-start.ts`,
    text: 'return Math.max(10_000, requestTimeoutMs(config));',
    replacement: 'return Math.min(1000, requestTimeoutMs(config));',
    breaks: 'never rejoins over slow connections',
  },
  {
    name: 'replaces-unmounted',
    file: `${FIRST_START}/decide.ts`,
    text: 'return awaitVolumes(evidence, remembered) ?? {',
    replacement: 'return awaitVolumes(evidence, remembered.slice(0, 0)) ?? {',
    breaks: 'has itself removed from the cluster because its volume is not mounted yet',
  },
  {
    name: 'joins-on-one-word',
    file: `${FIRST_START}/decide.ts`,
    text: 'if (witnesses.length < voters.length / 2)',
    replacement: 'if (witnesses.length < Math.min(1, voters.length))',
    breaks: 'lets a wiped voter start under its old ID, because the peer that has seen it is down',
    test: { file: 'unit/member/first-start/outcomes', pattern: 'FIRST-I1' },
  },
  {
    name: 'copy-counts',
    file: `${DIVERGENCE}/hash-comparison.ts`,
    text: 'report.isCopy)',
    replacement: 'false)',
    breaks: 'counts the copy of a diverged state as a second vote',
  },
  {
    name: 'copy-mark-not-kept',
    file: PROVENANCE,
    text: 'this.#record = this.#load();',
    replacement: 'this.#record = { ...this.#load(), copyIndex: 0 };',
    breaks: 'forgets at a restart that its state is a copy',
  },
  {
    name: 'serves-in-tie',
    file: `${DIVERGENCE}/verdict-keeper.ts`,
    text: 'this.#hasStartedIntoTie || this.#repair?.servesInTie === false',
    replacement: 'false',
    breaks: 'keeps serving when states differ and no majority decides',
  },
  {
    name: 'tie-not-kept',
    file: PROVENANCE,
    text: 'this.#record = this.#load();',
    replacement: 'this.#record = { ...this.#load(), dissenters: [], undecided: [] };',
    breaks: 'forgets a tie and serves after a restart, while the other side is down',
  },
  {
    name: 'snapshot-ends-tie',
    file: PROVENANCE,
    text: 'await this.admitSnapshot();',
    replacement: '',
    breaks: "lets raft's snapshot overwrite a state that may be the only correct one",
  },
  {
    name: 'old-state-not-kept',
    file: `${SELF_HEALING}/state-repair.ts`,
    text: 'await putAside(state)',
    replacement: "''",
    breaks: 'replaces a state without saving it',
  },
].map((mutant) => ({ ...mutant, preset: 'operator' }));
