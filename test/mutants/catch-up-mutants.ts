/** The guards of a leader that sends old entries from its WAL. */
import type { Mutant, MutantTest } from './mutant.ts';

const STORED_LOG = 'src/wal/stored-log.ts';
const CATCH_UP = 'src/member/runtime/catch-up/wal-catch-up.ts';
const LOG_TAIL = 'src/member/runtime/catch-up/log-tail.ts';

const inWal = (pattern: string): MutantTest => ({ file: 'unit/wal/stored-log', pattern });
const inPair = (pattern: string): MutantTest => ({
  file: 'unit/member/runtime/catch-up/wal-catch-up',
  pattern,
});

export const CATCH_UP_MUTANTS: readonly Mutant[] = [
  {
    name: 'sends-overwritten-entry',
    file: STORED_LOG,
    text: 'isNewBlock || isOverwrite || ',
    replacement: 'isNewBlock || ',
    breaks: 'sends an entry that a later term has overwritten in the same block',
    test: inWal('random histories'),
  },
  {
    name: 'stored-entry-of-wrong-term',
    file: CATCH_UP,
    text: 'const logTerm = feed.log?.term(index);',
    replacement: 'const logTerm = feed.log?.term(index) && entries.at(-1)?.term;',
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
    text: ' && valueAt(this.#terms, index) === term',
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
        file: CATCH_UP,
        text: 'index < Math.max(catchUpFloor, unprovenFloor) && ',
        replacement: 'index > 0 && index < Math.max(catchUpFloor, unprovenFloor) && ',
      },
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
    name: 'skips-history-proof',
    file: CATCH_UP,
    text: 'index < Math.max(catchUpFloor, unprovenFloor) && index < feed.provenIndex',
    replacement: 'false',
    breaks: 'replays the log to a member that was restored alone, or that lacks the restored data',
    test: inPair('another history'),
  },
  {
    name: 'proves-history-by-term',
    file: LOG_TAIL,
    text: 'if (checksumOf(entry) !== checksum) return false;',
    replacement: '',
    breaks: 'replays the log to a member that has returned with a volume of an earlier history',
    test: inPair('another history'),
  },
  {
    name: 'sends-unproven-from-memory',
    file: 'src/raft/appends.ts',
    text: 'isUnproven || ',
    replacement: '',
    breaks: 'replays more entries than etcd would to a member of another history',
    test: inPair('still in memory'),
  },
  {
    name: 'keeps-proof-across-restart',
    file: CATCH_UP,
    text: ' || feed.activeSince !== activeSince',
    replacement: '',
    breaks: 'trusts a follower whose data directory was replaced after its proof',
    test: inPair('replaced after'),
  },
  {
    name: 'reads-discarded-entry',
    file: STORED_LOG,
    text: 'if (isNewBlock || isOverwrite || this.#blocks.length === 0)',
    replacement: 'if (isNewBlock || (isOverwrite && term > previous) || this.#blocks.length === 0)',
    breaks: 'sends an entry that --force-new-cluster has replaced by one of the same term',
    preset: 'disaster',
  },
  {
    name: 'anchors-at-discarded-entry',
    file: STORED_LOG,
    text: 'if (this.#state.commit < Math.min(index, this.#source.startCommit)) return false;',
    replacement: '',
    breaks: 'stops a scan at an entry that --force-new-cluster has discarded, and sends it',
    test: inWal('force-new-cluster'),
  },
  {
    name: 'replays-beyond-quota',
    file: 'src/member/runtime/catch-up/replay-budget.ts',
    text: 'this.#quotaBytes > Math.max(0, headroom.quotaBytes)',
    replacement: 'false',
    breaks: 'lets a follower that catches up raise NOSPACE for the whole cluster',
    test: inPair('quota'),
  },
  {
    name: 'ignores-catchup-limit',
    file: CATCH_UP,
    text: 'index < catchUpFloor',
    replacement: 'false',
    breaks: 'sends entries beyond --snapshot-catchup-entries, or from before a downgrade',
    test: inPair('snapshot-catchup-entries'),
  },
  {
    name: 'waits-for-hung-read',
    file: CATCH_UP,
    text: '< WAL_READ_TIMEOUT_MS',
    replacement: '< Infinity',
    breaks: 'leaves a follower behind for as long as a read hangs',
    test: inPair('hangs'),
  },
];
