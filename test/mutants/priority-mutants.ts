/** Bugs in `--leader-priority`. */
import type { Mutant, MutantTest } from './mutant.ts';

const PRIORITY = 'src/member/runtime/leadership/leader-priority.ts';

const inTest = (pattern: string): MutantTest => ({
  file: 'unit/member/runtime/leadership/leader-priority',
  pattern,
});

export const PRIORITY_MUTANTS: readonly Mutant[] = [
  {
    name: 'priority-ignores-reach',
    file: PRIORITY,
    text: 'report.reaches.includes(hexId(other))',
    replacement: 'true',
    breaks: 'transfers leadership to a voter that cannot reach the other members',
    test: inTest('reaches only the leader'),
  },
  {
    name: 'priority-ignores-slow-disk',
    file: PRIORITY,
    text: 'leadership.hasSlowDisk ||',
    replacement: '',
    breaks: 'returns leadership to a member whose disk is still slow',
    test: inTest('slow-disk-threshold'),
  },
  {
    name: 'priority-backoff-not-shared',
    file: PRIORITY,
    text: 'report.leadership?.delays.includes(hexId(id)) === true',
    replacement: 'false',
    breaks: 'after a restart, returns leadership to a member that keeps failing',
    test: inTest('outlasts restarts'),
  },
];
