/** The guards of a leader that sends old entries from its WAL. */
import type { Mutant, MutantTest } from './mutant.ts';

const STORED_LOG = 'src/wal/stored-log.ts';
const CATCH_UP = 'src/server/member/node/wal-catch-up.ts';

const inWal = (pattern: string): MutantTest => ({ file: 'unit/wal/stored-log', pattern });
const inPair = (pattern: string): MutantTest => ({
  file: 'unit/server/member/node/wal-catch-up',
  pattern,
});

export const CATCH_UP_MUTANTS: readonly Mutant[] = [
  {
    name: 'sends-overwritten-entry',
    file: STORED_LOG,
    text: 'if (isNext && entry.term === this.term(entry.index))',
    replacement: 'if (isNext)',
    breaks: 'sends an entry that a later term has overwritten in the same block',
    test: inWal('random histories'),
  },
  {
    name: 'stored-entry-of-wrong-term',
    file: CATCH_UP,
    text: 'const logTerm = serving?.log.term(index);',
    replacement: 'const logTerm = serving?.log.term(index) && serving.entries.at(-1)?.term;',
    breaks:
      'announces a later term for the entry before an append, so the follower never catches up',
  },
  {
    name: 'keeps-overwritten-block',
    file: STORED_LOG,
    text: 'for (const marks of [this.#terms, this.#blocks])',
    replacement: 'for (const marks of [this.#terms])',
    breaks: 'looks for an entry in the block of the one that it replaced',
    test: inWal('random histories'),
  },
  {
    name: 'anchor-of-any-term',
    file: STORED_LOG,
    text: ' || written.term !== anchor.term',
    replacement: '',
    breaks: 'takes an overwritten entry for the committed one, and sends its log',
    test: inWal('random histories'),
  },
  {
    name: 'sends-log-before-snapshot',
    file: STORED_LOG,
    text: 'if (conflicts && snapshot.index <= this.#replayedIndex) this.#discardFrom(0);',
    replacement: '',
    breaks: "sends uncommitted entries from before a leader's snapshot",
    test: inWal('snapshot'),
  },
  {
    name: 'bridges-gap-before-snapshot',
    file: STORED_LOG,
    text: 'if (snapshot.index > this.#replayedIndex) this.#discardFrom(0);',
    replacement: '',
    breaks: "takes a log that ends before a leader's snapshot for committed",
    test: inWal('snapshot'),
  },
  {
    name: 'feeds-empty-member',
    file: CATCH_UP,
    text: 'index === 0 || ',
    replacement: '',
    moreEdits: [
      {
        file: STORED_LOG,
        text: 'return index > this.#anchorIndex ? undefined : valueAt(this.#terms, index);',
        replacement:
          'return index === 0 ? 0 : index > this.#anchorIndex ? undefined : valueAt(this.#terms, index);',
      },
    ],
    breaks: "replays a restored cluster's log to a new member, which then lacks the restored data",
    test: inPair('without a log'),
  },
  {
    name: 'ignores-catchup-limit',
    file: CATCH_UP,
    text: 'index < this.#ports.floor()',
    replacement: 'false',
    breaks: 'sends entries beyond --snapshot-catchup-entries, or from before a downgrade',
    test: inPair('snapshot-catchup-entries'),
  },
  {
    name: 'waits-for-hung-read',
    file: CATCH_UP,
    text: 'this.#readingSinceMs + WAL_READ_TIMEOUT_MS',
    replacement: 'Infinity',
    breaks: 'leaves a follower behind for as long as a read hangs',
    test: inPair('hangs'),
  },
];
