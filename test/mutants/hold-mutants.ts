/** Holds that never end, although every response is correct. */
import type { Mutant } from './mutant.ts';

export const HOLD_MUTANTS: readonly Mutant[] = [
  {
    name: 'cancelled-read-stays-pinned',
    file: 'src/mvcc/range/range-reader.ts',
    text: 'this.#forget(query);',
    replacement: 'if (!isCancelled(query)) this.#forget(query);',
    breaks: 'compactions wait for ever for a read that its client has cancelled',
    preset: 'reads',
  },
  {
    name: 'compaction-waits-for-quiet',
    file: 'src/mvcc/compactor.ts',
    text: '    compactionObserver.began();\n',
    replacement:
      'for (let seen; seen !== (seen = buffer.appliedIndex); ) for (let at = 0; at < 50; at++) await this.#ports.compactionPause(); compactionObserver.began();',
    breaks: 'a compaction begins only after half a second without writes',
  },
  {
    name: 'watch-catch-up-stops',
    file: 'src/member/runtime/state/watch-catch-up.ts',
    text: "    this.#state = 'idle';\n",
    replacement: "if ((this.rounds = (this.rounds ?? 0) + 1) < 3) this.#state = 'idle';",
    breaks: 'after a few catch-up passes, a member schedules no further one',
    preset: 'reads',
  },
  {
    name: 'mismatch-outlives-removal',
    file: 'src/member/runtime/divergence/verdict.ts',
    text: 'voters.filter(isOpen)',
    replacement: '[...new Set([...voters, ...tiedPeersOf(tiedWith(before))])].filter(isOpen)',
    breaks: 'a tie remains after the differing member has been removed',
    // In a cluster, the remaining voters' hashes end the tie too.
    test: { file: 'unit/member/runtime/divergence/verdict', pattern: 'the peer is removed' },
  },
  {
    name: 'tie-outlives-state',
    file: 'src/member/runtime/divergence/tied-states.ts',
    text: ' || log.lastIndex < state.syncedIndex',
    replacement: '',
    breaks: 'a leader withholds its snapshot from a member that was emptied or restored',
    preset: 'tie',
  },
];
