/** A planned change of the leader fails no call, and slow disks leave a member ready. */
import type { Mutant } from './mutant.ts';

const NODE = 'src/member/runtime/node/member-node.ts';

export const PLANNED_CHANGE_MUTANTS: readonly Mutant[] = [
  {
    name: 'v2-write-not-repeated',
    file: 'src/features/v2/transaction.ts',
    text: 'call: UNCANCELLABLE,',
    replacement: '',
    breaks: 'a v2 write times out in a change of the leader',
    preset: 'planned',
  },
  {
    name: 'change-not-repeated',
    file: 'src/member/runtime/writes/writes.ts',
    text: 'id }, supportsFailover(raft.leader))',
    replacement: 'id }, false)',
    breaks: 'a membership change times out in a change of the leader',
    preset: 'planned',
  },
  {
    name: 'waits-for-removed-leader',
    file: NODE,
    text: 'raft.leader === this.#removedLeader',
    replacement: 'false',
    breaks: 'a removed leader is replaced only after an election timeout',
    preset: 'planned',
  },
  {
    name: 'slow-disks-are-unready',
    file: 'src/member/runtime/health/redirection.ts',
    text: '= this.#isStallTolerated',
    replacement: '= false',
    breaks: 'equally slow members all fail their probes',
    preset: 'liveness',
  },
];
